// Command systemctl starts and stops the programs of a drill, as systemd's command of that name does on a
// real host:
//
//	systemctl start|stop|restart|status UNIT...
//	systemctl enable|disable --now [--no-block] UNIT...
//
// It passes its arguments to the Unix socket that the variable SYSTEMCTL_SOCKET names. See
// localcluster.ServeUnits for the other end.
package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
)

func main() {
	dial := func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", os.Getenv("SYSTEMCTL_SOCKET"))
	}
	client := http.Client{Transport: &http.Transport{DialContext: dial}}
	response, err := client.Post("http://drill/?"+url.Values{"arg": os.Args[1:]}.Encode(), "", nil)
	if err != nil {
		fmt.Fprintln(os.Stderr, "systemctl: this command belongs to a drill, and that drill is not running")
		os.Exit(1)
	}

	if response.StatusCode != http.StatusOK {
		_, _ = io.Copy(os.Stderr, response.Body)
		os.Exit(1)
	}
	_, _ = io.Copy(os.Stdout, response.Body)
}
