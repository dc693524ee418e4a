// Command labs turns the code of the chapters into exercises and grades them. It also plants bugs in
// that code, to prove that the tests can fail. Run `go run ./labs` for a list of commands.
// README.md is the guide for students, and TEACHERS.md is the guide for teachers.
package main

import "insideetcd/labs/internal/cli"

func main() { cli.Main(nil) }
