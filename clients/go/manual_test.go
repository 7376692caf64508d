package sierradb

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestServerProgramOfTheManual(t *testing.T) {
	f := newFixture(t)
	id := newUUID() // other tests share the server
	names := strings.NewReplacer(
		"redis://127.0.0.1:9090", f.url, "order-", id+"-", "OrderPaid", "Paid"+id, "receipts", id)
	program := filepath.Join(t.TempDir(), "orders")
	source := names.Replace(string(must(os.ReadFile("example/orders/main.go"))))
	equal(t, os.WriteFile(program+".go", []byte(source), 0o600), nil)
	if output, err := exec.Command("go", "build", "-o", program, program+".go").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}

	process := exec.CommandContext(f.ctx, program)
	process.Stderr = os.Stderr
	lines := bufio.NewScanner(must(process.StdoutPipe()))
	equal(t, process.Start(), nil)
	for _, line := range []string{"paid", "the order is not open", "map[order-17:OrderPaid]", "receipt for order-17"} {
		lines.Scan()
		equal(t, lines.Text(), names.Replace(line))
	}
	equal(t, process.Process.Signal(os.Interrupt), nil)
	equal(t, process.Wait(), nil)
}
