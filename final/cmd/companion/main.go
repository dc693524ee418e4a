// Command companion serves the book's walks (guided readings of the code), the code itself and animated pictures
// to a browser, without starting a cluster.
//
//	go run ./final/cmd/companion -open          open the pages in a browser
//	go run ./final/cmd/companion -open FILE…    play a recorded failure, or the traces of one run, in the playground
//	go run ./final/cmd/companion -static DIR    write all pages as static files, for any web server
//	go run ./final/cmd/companion where NAME     find one of etcd's names in this project, or the reverse
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/companion/site"
)

var written = lang.Text{
	EN: "The site is in %s. You can copy that folder to any path on any web server.\n",
	ZH: "網站已寫入%s。把這個資料夾複製到任何網頁伺服器的任何位置即可。\n",
}

var ready = lang.Text{EN: "Open %s in a browser. Press Ctrl-C to stop.\n", ZH: "請用瀏覽器開啟 %s 。按Ctrl-C結束。\n"}

func main() {
	if len(os.Args) > 1 && os.Args[1] == "where" {
		os.Exit(where(os.DirFS("."), os.Args[2:], os.Stdout, os.Stderr))
	}

	root := flag.String("root", ".", "the project's `folder`")
	port := flag.Int("port", companion.DefaultPort,
		"`port` on 127.0.0.1; 0 picks a free one, which is also the default if files are given")
	open := flag.Bool("open", false, "open the first page in a browser")
	without := flag.String("without", "", "begin at the picture of a run with this planted `bug`")
	static := flag.String("static", "", "write all pages to this new `folder` as a static site, and exit")
	publicURL := flag.String("url", "", "the `URL` at which the static site will be published, for link previews")
	withEtcd := flag.Bool("etcd-source", false,
		"include the cited files of etcd in the static site, with etcd's LICENSE and NOTICE, instead of linking to GitHub")
	language := lang.Flag(flag.CommandLine)
	var host string
	companion.HostFlag(flag.CommandLine, &host)
	flag.Parse()

	var err error
	if *static == "" {
		err = run(*root, host, *without, *port, *open, *language, flag.Args())
	} else {
		options := site.Options{Root: *root, URL: *publicURL, First: *language, WithEtcd: *withEtcd}
		err = site.Write(*static, options, os.Stdout)
		if err == nil {
			fmt.Printf(written.In(*language), *static)
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "companion:", err)
		os.Exit(1)
	}
}

// run serves the pages until the program is interrupted.
func run(root, host, bug string, port int, open bool, l lang.Language, files []string) error {
	project, err := companion.OpenProject(root)
	if err != nil {
		return err
	}
	options := companion.Options{Project: project, Root: root, Language: l, Host: host, ShowEtcd: true}
	options.IsLanguageChosen = lang.IsChosen(flag.CommandLine)
	if len(files) > 0 {
		options.File, err = read(files)
		if err != nil {
			return err
		}
		if port == companion.DefaultPort { // another instance of this command may be using the default port
			port = 0
		}
	}

	url, stop, err := companion.Serve(port, companion.New(options))
	if err != nil {
		return err
	}
	defer stop()
	if bug != "" {
		page, ok := companion.PageWithout(project, bug, l)
		if !ok {
			return fmt.Errorf("no picture shows a bug %q; try go run ./labs without", bug)
		}
		url += page
	}
	fmt.Printf(ready.In(l), url)
	if open {
		if err := companion.OpenBrowser(url); err != nil {
			fmt.Fprintln(os.Stderr, "companion:", err)
		}
	}

	interrupted, cancel := signal.NotifyContext(context.Background(), os.Interrupt)
	defer cancel()
	<-interrupted.Done()
	return nil
}

// read combines the named files into one recording.
func read(names []string) (*record.Recording, error) {
	var files []io.Reader
	for _, name := range names {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		files = append(files, file)
	}
	recording, err := record.Read(files...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", strings.Join(names, " "), err)
	}
	return &recording, nil
}
