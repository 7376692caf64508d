package sqltest

import (
	"bufio"
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestProgramOfTheManual(t *testing.T) { with(t, sqliteDrivers, runProgramOfTheManual) }

func runProgramOfTheManual(f *fixture) {
	id := rand.Text() // other tests share the server
	names := strings.NewReplacer(
		"redis://127.0.0.1:9090", f.url, "order-", id+"-", "OrderPaid", "Paid"+id, "emails", id)
	program := filepath.Join(f.TempDir(), "orders")
	source := names.Replace(string(must(os.ReadFile("../../example/orders/main.go"))))
	f.succeeds(os.WriteFile(program+".go", []byte(source), 0o600))
	if output, err := exec.Command("go", "build", "-o", program, program+".go").CombinedOutput(); err != nil {
		f.Fatalf("%v: %s", err, output)
	}

	process := exec.CommandContext(f.ctx, program)
	process.Dir = filepath.Dir(program)
	process.Stderr = os.Stderr
	lines := bufio.NewScanner(must(process.StdoutPipe()))
	f.succeeds(process.Start())
	for _, line := range []string{"paid", "the order is not open", "order-17 OrderPaid", "email for order-17"} {
		lines.Scan()
		if want := names.Replace(line); lines.Text() != want {
			f.Errorf("got the line %q, want %q", lines.Text(), want)
		}
	}
	f.succeeds(process.Process.Signal(os.Interrupt))
	f.succeeds(process.Wait())
}
