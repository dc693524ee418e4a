package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"slices"
)

func main() {
	log.SetFlags(0)
	var server Server
	flag.StringVar(&server.Endpoint, "endpoint", "127.0.0.1:2379", "`host:port` of a running server without other writers")
	flag.StringVar(&server.RestartURL, "restart", "", "`URL` to which a POST restarts the server; without it, watch-restart is skipped")
	list := flag.Bool("list", false, "list the scenarios instead of running them")
	flag.Parse()

	chosen, err := choose(flag.Args())
	if err != nil {
		log.Fatal(err)
	}
	for _, sc := range chosen {
		switch {
		case *list:
			fmt.Printf("%-16s %s\n", sc.Name, sc.Proves)
		case sc.Restarts && server.RestartURL == "":
			log.Printf("%s is skipped, because it needs -restart", sc.Name)
		default:
			transcript, err := sc.Play(context.Background(), server)
			fmt.Printf("# %s: %s\n%s", sc.Name, sc.Proves, transcript)
			if err != nil {
				log.Fatal(err)
			}
		}
	}
}

// choose returns the scenarios of these names, or all if there are no names.
func choose(names []string) ([]Scenario, error) {
	all := All()
	if len(names) == 0 {
		return all, nil
	}
	var chosen []Scenario
	for _, name := range names {
		i := slices.IndexFunc(all, func(sc Scenario) bool { return sc.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no scenario %q; -list names them", name)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}
