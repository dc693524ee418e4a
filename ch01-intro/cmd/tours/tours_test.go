package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

const source = `package log

type Entry struct {
	term uint64
}

type Log struct {
	term uint64
	last uint64
}

func (l *Log) AppendAll() {}
func (l *Log) Append()    {}
`

// repository has one walk.
func repository(source string) fstest.MapFS {
	en := strings.ReplaceAll("# 2.2 Log\n\nSee [2.1](2.1.en.md#think).\n\n"+
		"## Try it\n\n~~~\ngo run ./x\n~~~\n\n~~~\ngrows ← 1\n~~~\n\nLook.\n\n"+
		"## 1. log/ ~Log.Append~\n\nOne.\n\n## 2. log/log.go ~Log.term~\n\nTwo.\n\n## 3. log/\n\nThree.\n\n"+
		"## Without this rule\n\nNone.\n\n## Think\n\nWhy?\n", "~", "`")
	zh := strings.NewReplacer("Try it", "試試看", "Without this rule", "沒有這條規則", "Think", "想一想").Replace(en)
	return fstest.MapFS{
		"ch02/book/2.2.en.md": {Data: []byte(en)},
		"ch02/book/2.2.zh.md": {Data: []byte(zh)},
		"ch02/log/log.go":     {Data: []byte(source)},
	}
}

func TestAWalkBecomesSteps(t *testing.T) {
	files, err := generate(repository(source))
	require.NoError(t, err)
	var got tour
	require.NoError(t, json.Unmarshal(files["ch02.en.tour"], &got))
	require.Len(t, got.Steps, 5)
	require.Equal(t, "### 2.2 Log\n\nSee [2.1](./ch02/book/2.1.en.md).\n\n"+
		"#### Try it\n\n>> go run ./x\n\n```\ngrows    ← 1\n```\n\nLook.", got.Steps[0].Description)
	require.Equal(t, place{File: "ch02/log/log.go", Pattern: `^func \(l \*Log\) Append\b`}, got.Steps[1].place)
	require.Equal(t, "^\tterm\\b uint64\n\tlast uint64\n", got.Steps[2].Pattern, "not the field of Entry")
	require.Equal(t, place{Directory: "ch02/log"}, got.Steps[3].place)
	require.Equal(t, "### 2.2 Without this rule\n\nNone.\n\n#### Think\n\nWhy?", got.Steps[4].Description)
	require.Contains(t, string(files["ch02.zh.tour"]), "#### 想一想")
}

func TestAStopWithoutAPlaceIsNamed(t *testing.T) {
	_, err := generate(repository("package log"))
	require.EqualError(t, err, "ch02/book/2.2.en.md:17: log/ declares no Log.Append")
}

func TestOnlyAChangedDeclarationOutdatesATour(t *testing.T) {
	top := t.TempDir()
	require.ErrorContains(t, update(top, false), "in the top folder")
	require.NoError(t, os.CopyFS(top, repository(source)))
	require.ErrorContains(t, update(top, true), "ch02.en.tour is not what the walks say")
	require.NoError(t, update(top, false))

	file := filepath.Join(top, "ch02/log/log.go")
	require.NoError(t, os.WriteFile(file, []byte("// All lines move.\n"+source), 0o644))
	require.NoError(t, update(top, true))
	require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(source, "*Log", "Log")), 0o644))
	require.Error(t, update(top, true))
}
