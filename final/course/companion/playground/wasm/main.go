//go:build js

// Command wasm runs the packages playground and game in the browser. It defines the JavaScript function
// play(query, language) for static/simulator.js. That function returns either {json} or {error}.
package main

import (
	"fmt"
	"net/url"
	"syscall/js"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/companion/game"
	"insideetcd/final/course/companion/playground"
)

func main() {
	js.Global().Set("play", js.FuncOf(func(_ js.Value, arguments []js.Value) any {
		text, err := play(arguments[0].String(), arguments[1].String())
		if err != nil {
			return map[string]any{"error": err.Error()}
		}
		return map[string]any{"json": string(text)}
	}))
	select {}
}

func play(query, language string) (text []byte, err error) {
	// Code that lacks a rule may panic. The program has to survive that, so that the reader can try another move.
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic: %v", reason)
		}
	}()

	var l lang.Language
	_ = l.Set(language)                // if the language is unknown, l remains English
	values, _ := url.ParseQuery(query) // like net/http, use whatever could be parsed
	if values.Has("level") {
		return game.Play(values, l)
	}

	run, err := playground.Play(values)
	if err != nil {
		return nil, err
	}
	return run.JSON(l)
}
