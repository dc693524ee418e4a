//go:build js

// Command wasm gives static/site.js the function play(query, language). It returns a status of HTTP, and a run or an error.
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
	_ = l.Set(language)                // after an error, the language is still English
	values, _ := url.ParseQuery(query) // like net/http, use whatever could be parsed
	run, err := playground.Play(values)
	if err != nil {
		return nil, err
	}
	return run.JSON(l)
}
