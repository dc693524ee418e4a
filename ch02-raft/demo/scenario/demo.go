package scenario

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
)

// A Scene is the part of a script that runs on one cluster. It extends from one "cluster" command to
// the next.
type Scene struct {
	Name       string // the script's name, with a suffix after the script's first scene, as in "figure8-2"
	Script     string
	Paragraphs []Paragraph
	endless    bool // whether the cluster keeps running after the last paragraph
}

// A Paragraph is a group of commands together with the comment that introduces them.
type Paragraph struct {
	Number         int // position in the script, counting from 1
	Title, Comment lang.Text
	commands       []string
}

// Scenes returns the scenes of all scripts. The result is shared and must not be modified.
func Scenes() []Scene { return scenes() }

var scenes = sync.OnceValue(readScenes)

func readScenes() (all []Scene) {
	for _, name := range Names() {
		text, _ := Text(name) // cannot fail, because the name came from Names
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

// comment parses the comment lines of a paragraph into its title and its text, in both languages.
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

	// The text appears next to pages in which a bare § refers to the book, so say that these section
	// numbers refer to the Raft paper.
	text.EN = strings.ReplaceAll(text.EN, "(§", "(Raft paper §")
	text.ZH = strings.ReplaceAll(text.ZH, "（§", "（論文§")
	return title, text
}

// NewScene returns a scene in which a new cluster runs undisturbed. The settings are the arguments of
// the cluster command.
func NewScene(settings string) Scene {
	return Scene{Paragraphs: []Paragraph{{commands: []string{"cluster " + settings}}}, endless: true}
}

// SceneOf returns the scene that contains the given paragraph of a script.
func SceneOf(script string, paragraph int) (Scene, error) {
	isWanted := func(p Paragraph) bool { return p.Number == paragraph }
	for _, scene := range Scenes() {
		if scene.Script == script && slices.ContainsFunc(scene.Paragraphs, isWanted) {
			return scene, nil
		}
	}
	return Scene{}, fmt.Errorf("scenario: there is no script %q with a paragraph %d", script, paragraph)
}

// SceneNamed returns the scene with the given name, such as "figure8-2".
func SceneNamed(name string) (Scene, error) {
	for _, scene := range Scenes() {
		if scene.Name == name {
			return scene, nil
		}
	}
	return Scene{}, fmt.Errorf("scenario: there is no scene %.40q", name)
}
