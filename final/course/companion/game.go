package companion

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"insideetcd/final/course/companion/game"
)

// game serves the page of "Lose a write". The page holds all the levels, and the moves are played in the browser.
func (c *companion) game(p *page) {
	if c.Project == nil {
		p.fail(http.StatusNotFound, noSources.In(p.In))
		return
	}

	changes := map[string]*code{}
	for _, bug := range game.Bugs() {
		changes[bug] = c.changedCode(p, bug)
	}

	// Encoding cannot fail, because the values consist of strings and numbers.
	given, _ := json.Marshal(map[string]any{
		"levels":     game.Levels,
		"words":      game.Words,
		"paneWords":  paneWords,
		"playground": playgroundTitle,
	})

	p.Tab, p.Title = "game", game.Words["title"].In(p.In)
	p.Modules = []string{"game.js"}
	p.Content = map[string]any{"Given": string(translate(given, p.In)), "Changes": changes}
	p.render(http.StatusOK, "game")
}

// levelFor returns the ID of the first level whose planted bug is named in markdown, or "" if there is none.
func levelFor(markdown string) string {
	words := strings.Fields(markdown)
	for _, level := range game.Levels {
		if slices.Contains(words, level.Bug) {
			return level.ID
		}
	}
	return ""
}
