package companion

import (
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"runtime"
	"time"
)

// DefaultPort is always the same, because a browser remembers what was read for one address.
const DefaultPort = 2378

// Serve answers on a port of loopback, 0 for any free one, until stop is called. It returns the address of the first page.
func Serve(port int, handler http.Handler) (url string, stop func(), err error) {
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return "", nil, fmt.Errorf("%w; use -port 0 to pick a free port", err)
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(listener) }() // ends with Close
	return "http://" + listener.Addr().String() + "/", func() { server.Close() }, nil
}

// OpenBrowser shows an address in the system's browser.
func OpenBrowser(url string) error {
	cmd := exec.Command("xdg-open", url)
	switch runtime.GOOS {
	case "darwin":
		cmd = exec.Command("open", url)
	case "windows":
		cmd = exec.Command("rundll32", "url.dll,FileProtocolHandler", url)
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w; open %s yourself", err, url)
	}
	go func() { _ = cmd.Wait() }() // some of these stay as long as the browser
	return nil
}
