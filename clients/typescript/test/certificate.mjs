import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Returns a self-signed certificate for a name such as `IP:127.0.0.1`, and the certificate's key. */
export function newCertificate(t, name) {
  const directory = mkdtempSync(join(tmpdir(), "sierradb-tls-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const [certFile, keyFile] = [join(directory, "cert.pem"), join(directory, "key.pem")];
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test";
  const options = ["-addext", `subjectAltName=${name}`, "-out", certFile, "-keyout", keyFile];
  execFileSync("openssl", [...request.split(" "), ...options], { stdio: "pipe" });
  return { certFile, keyFile, cert: readFileSync(certFile), key: readFileSync(keyFile) };
}
