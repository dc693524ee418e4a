package companion

import (
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"runtime"
	"time"
)

// DefaultPort is the port on which the companion web site is normally served. The port is fixed because the
// browser remembers the user's progress separately for each port.
const DefaultPort = 2378

// Serve serves HTTP on a loopback port in the background, until stop is called. Port 0 selects any free port. Serve
// returns the URL of the site's root.
func Serve(port int, handler http.Handler) (url string, stop func(), err error) {
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return "", nil, fmt.Errorf("%w; use -port 0 to pick a free port", err)
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(listener) }() // returns when the server is closed
	return "http://" + listener.Addr().String() + "/", func() { server.Close() }, nil
}

// OpenBrowser opens a URL in the user's default browser, without waiting for the browser.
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
	go func() { _ = cmd.Wait() }() // some of these commands run for as long as the browser does
	return nil
}
