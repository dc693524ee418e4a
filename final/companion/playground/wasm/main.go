//go:build js

// Command wasm runs package playground in the browser. It defines the JavaScript function play(query, language) for
// static/site.js. That function returns an HTTP status code, and either a run as JSON or an error message.
package main

import (
	"net/url"
	"syscall/js"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/companion/playground"
)

func main() {
	js.Global().Set("play", js.FuncOf(func(_ js.Value, arguments []js.Value) any {
		text, err := play(arguments[0].String(), arguments[1].String())
		if err != nil {
			return []any{400, err.Error()}
		}
		return []any{200, string(text)}
	}))
	select {}
}

func play(query, language string) ([]byte, error) {
	var l lang.Language
	_ = l.Set(language)                // if the language is unknown, l remains English
	values, _ := url.ParseQuery(query) // like net/http, use whatever could be parsed
	run, err := playground.Play(values)
	if err != nil {
		return nil, err
	}
	return run.JSON(l)
}
