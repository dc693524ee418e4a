// Package console has the functions for the terminal that the commands of both APIs use: reading a
// password, and the format of log lines.
package console

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"
)

// AskHidden prints a question and reads a line: from the terminal without showing it, or else from in.
func AskHidden(in *bufio.Reader, question string) (string, error) {
	fmt.Print(question)
	defer fmt.Println()
	terminal := int(os.Stdin.Fd())
	before, err := term.GetState(terminal)
	if err != nil { // a pipe or a file
		line, _ := in.ReadString('\n') // the end of the input also ends the line
		return strings.TrimRight(line, "\r\n"), nil
	}
	// Without a handler Ctrl-C would end the process, and the echo would stay off.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	var password []byte
	read := make(chan error, 1)
	go func() {
		var err error
		password, err = term.ReadPassword(terminal)
		read <- err
	}()
	select {
	case err := <-read:
		return string(password), err
	case <-signals:
		return "", errors.Join(errors.New("interrupted"), term.Restore(terminal, before))
	}
}

// LogHead returns the beginning of a log line as etcd 3.4 writes it without a logger: the time, and
// the first letter of the level.
func LogPrefix(level rune) string {
	return time.Now().Format("2006-01-02 15:04:05.000000 ") + string(level) + " | "
}
