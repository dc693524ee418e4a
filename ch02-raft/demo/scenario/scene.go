package scenario

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
)

// Scene is the part of a script that plays in one cluster.
type Scene struct {
	Name       string // of the script; figure8-2 for its second cluster
	Script     string
	Paragraphs []Paragraph
}

// Paragraph is commands, with the comment before them.
type Paragraph struct {
	Number         int // in the script, from 1
	Title, Comment lang.Text
	commands       []string
}

// Scenes returns those of all scripts. Callers share them, and must not change them.
func Scenes() []Scene { return scenes() }

var scenes = sync.OnceValue(readScenes)

func readScenes() (all []Scene) {
	for _, name := range Names() {
		text, _ := Text(name) // the name is known
		clusters := 0
		for i, b := range blocks(text) {
			if strings.HasPrefix(b.command, "cluster") {
				clusters++
				sceneName := strings.TrimSuffix(fmt.Sprint(name, "-", clusters), "-1")
				all = append(all, Scene{Name: sceneName, Script: name})
			}
			if b.command != "" && clusters > 0 {
				scene := &all[len(all)-1]
				title, text := comment(b.comment)
				scene.Paragraphs = append(scene.Paragraphs, Paragraph{
					Number:   i + 1,
					Title:    title,
					Comment:  text,
					commands: strings.Split(b.command, "\n"),
				})
			}
		}
	}
	return all
}

// comment joins the lines of each language.
func comment(lines string) (title, text lang.Text) {
	for line := range strings.Lines(lines) {
		if chinese, ok := strings.CutPrefix(line, "#zh"); ok {
			text.ZH += strings.TrimSpace(chinese)
		} else if both, ok := strings.CutPrefix(line, "#="); ok {
			title.EN, title.ZH, _ = strings.Cut(strings.TrimSpace(both), " | ")
		} else {
			text.EN = strings.TrimSpace(text.EN + " " + strings.Trim(line, "# \n"))
		}
	}
	// Beside a walk, § alone would be a section of the book.
	text.EN = strings.ReplaceAll(text.EN, "(§", "(Raft paper §")
	text.ZH = strings.ReplaceAll(text.ZH, "（§", "（論文§")
	return title, text
}

// goOn lets a cluster run for longer than any election timeout, so that one sees what follows from an act.
var keepRunning = []string{"deliver", "run 30"}

// NewScene returns a cluster that is left to itself. The settings are those of the command cluster.
func NewScene(settings string) Scene {
	return Scene{Paragraphs: []Paragraph{{commands: append([]string{"cluster " + settings}, keepRunning...)}}}
}

// SceneOf returns the scene that has a paragraph of a script.
func SceneOf(script string, paragraph int) (Scene, error) {
	isWanted := func(p Paragraph) bool { return p.Number == paragraph }
	for _, scene := range Scenes() {
		if scene.Script == script && slices.ContainsFunc(scene.Paragraphs, isWanted) {
			return scene, nil
		}
	}
	return Scene{}, fmt.Errorf("scenario: there is no script %q with a paragraph %d", script, paragraph)
}

// SceneNamed returns the scene of a name, such as figure8-2.
func SceneNamed(name string) (Scene, error) {
	for _, scene := range Scenes() {
		if scene.Name == name {
			return scene, nil
		}
	}
	return Scene{}, fmt.Errorf("scenario: there is no scene %.40q", name)
}
