// Command scene shows the sections of chapter 5 one by one, on a simulated disk. The walks in
// ../../book explain what it prints.
//
//	go run ./ch05-wal-snap/cmd/scene           lists the scenes
//	go run ./ch05-wal-snap/cmd/scene create    plays one
package main

import "insideetcd/ch01-intro/scene"

func main() {
	scene.Main(
		scene.Scene{Name: "create", Section: "5.1.1", About: createAbout, Play: playCreate},
		scene.Scene{Name: "open", Section: "5.1.2", About: openAbout, Play: playOpen},
		scene.Scene{Name: "read", Section: "5.1.3", About: readAbout, Play: playRead},
		scene.Scene{Name: "cut", Section: "5.1.5", About: cutAbout, Play: playCut},
		scene.Scene{Name: "snapshot", Section: "5.2", About: snapshotAbout, Play: playSnapshot},
	)
}
