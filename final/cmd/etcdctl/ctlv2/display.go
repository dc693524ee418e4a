package ctlv2

import (
	"encoding/json"
	"fmt"
	"os"

	"insideetcd/ch08-client/clientv2"
)

// print prints the response to a key command in the format selected by --output. An unknown format
// causes a warning instead of an error, because the command has already been executed.
func (c *ctl) print(r *clientv2.Response) error {
	switch c.output {
	case "simple":
		if r.Action == "delete" && r.PrevNode != nil {
			fmt.Println("PrevNode.Value:", r.PrevNode.Value)
		} else {
			fmt.Println(r.Node.Value)
		}
	case "extended":
		printExtended(r)
	case "json":
		text, err := json.Marshal(r)
		if err != nil {
			return err
		}
		fmt.Printf("%s\n", text)
	default:
		fmt.Fprintln(os.Stderr, "Unsupported output format:", c.output)
	}
	return nil
}

func printExtended(r *clientv2.Response) {
	fmt.Println("Key:", r.Node.Key)
	fmt.Println("Created-Index:", r.Node.CreatedIndex)
	fmt.Println("Modified-Index:", r.Node.ModifiedIndex)
	if r.PrevNode != nil {
		fmt.Println("PrevNode.Value:", r.PrevNode.Value)
	}
	fmt.Println("TTL:", r.Node.TTL)
	fmt.Println("Index:", r.Index)
	if r.Action != "delete" {
		fmt.Printf("\n%s\n", r.Node.Value)
	}
}
