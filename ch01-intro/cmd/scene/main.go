// Command scene shows sections of chapter 1, one at a time. The walks in book/ explain its lines.
//
//	go run ./ch01-intro/cmd/scene         lists the scenes
//	go run ./ch01-intro/cmd/scene uses
package main

import "insideetcd/ch01-intro/scene"

func main() {
	scene.Main(
		scene.Scene{Name: "uses", Section: "1.1", About: aboutUses, Play: uses},
		scene.Scene{Name: "layers", Section: "1.3.2", About: aboutLayers, Play: layers},
	)
}
