// Command labs turns the reference code of the chapters into exercises and grades them, and
// plants bugs to prove that tests can fail. `go run ./labs` lists its commands; README.md
// is for students, TEACHERS.md for teachers.
package main

import "insideetcd/labs/internal/cli"

func main() { cli.Main(nil) }
