package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"slices"
)

// The transcripts were recorded with the defaults of these flags. To search for further differences, run two
// clients with other values, and compare their output.
var (
	seed   = flag.Uint64("seed", 1, "the seed of the generated scenarios")
	rounds = flag.Int("rounds", 15, "the length of the generated scenarios")
)

func main() {
	log.SetFlags(0)
	var server Server
	flag.StringVar(&server.Endpoint, "endpoint", "127.0.0.1:2379",
		"`host:port` of a running server that no other client is writing to")
	flag.StringVar(&server.RestartURL, "restart", "",
		"`URL` that restarts the server on a POST; without it, the scenario faults is skipped")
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
		case sc.Name == restartScenario && server.RestartURL == "":
			log.Printf("skipping %s, which needs -restart", sc.Name)
		default:
			transcript, err := sc.Play(context.Background(), server)
			fmt.Printf("# %s: %s\n%s", sc.Name, sc.Proves, transcript)
			if err != nil {
				log.Fatal(err)
			}
		}
	}
}

// choose returns the scenarios with the given names, or all of them if names is empty.
func choose(names []string) ([]Scenario, error) {
	all := All()
	if len(names) == 0 {
		return all, nil
	}

	var chosen []Scenario
	for _, name := range names {
		i := slices.IndexFunc(all, func(sc Scenario) bool { return sc.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown scenario %q; use -list to see them all", name)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}
