package lang

import (
	"flag"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheEnvironmentChoosesTheLanguage(t *testing.T) {
	system := English
	if runtime.GOOS == "windows" {
		system, _ = parse(systemLocale())
	}

	for _, row := range []struct {
		all, messages, lang string
		want                Language
	}{
		{want: system},
		{lang: "zh_TW.UTF-8", want: Traditional},
		{lang: "zh_HK", want: Traditional},
		{lang: "zh-Hans", want: Simplified},
		{lang: "zh", want: Simplified},
		{lang: "de_DE.UTF-8", want: English},
		{messages: "en_US.UTF-8", lang: "zh_TW.UTF-8", want: English},
		{all: "zh_CN.UTF-8", messages: "en_US.UTF-8", want: Simplified},
		{all: "C", lang: "zh_TW.UTF-8", want: English},
	} {
		t.Setenv("LC_ALL", row.all)
		t.Setenv("LC_MESSAGES", row.messages)
		t.Setenv("LANG", row.lang)
		require.Equal(t, row.want, Preferred(), "%+v", row)
	}
}

func TestTheFlagOverridesTheEnvironment(t *testing.T) {
	t.Setenv("LC_ALL", "zh_TW.UTF-8")
	flags := flag.NewFlagSet("demo", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	l := Flag(flags)
	require.Equal(t, Traditional, *l)
	require.False(t, IsChosen(flags))
	require.NoError(t, flags.Parse([]string{"-lang", "en"}))
	require.True(t, IsChosen(flags))
	require.Equal(t, English, *l)
	require.ErrorContains(t, flags.Parse([]string{"-lang", "fr"}), `"fr" is not one of en, zh-CN and zh-TW`)
}

func TestAChineseCharacterTakesTwoColumns(t *testing.T) {
	require.Equal(t, 5, Width("1→2 x"))
	require.Equal(t, 12, Width("Leader當選。"))
	require.Equal(t, "任期  |", Pad("任期", 6)+"|")
	require.Equal(t, "term  |", Pad("term", 6)+"|")
	require.Equal(t, "too long", Pad("too long", 3))
}

func TestAStoryIsPrintedInOneLanguage(t *testing.T) {
	for in, want := range map[Language]string{
		English:     "\nS1 leads\n   It has\n   2 votes.\n   votes=2\n",
		Simplified:  "\nS1当选\n   它有\n   2票。\n   votes=2\n",
		Traditional: "\nS1當選\n   它有\n   2票。\n   votes=2\n",
	} {
		var out strings.Builder
		story := Story{Out: &out, In: in}
		story.Title(Text{EN: "S%d leads", ZH: "S%d當選"}, 1)
		story.Explain(Text{EN: "It has\n%d votes.", ZH: "它有\n%d票。"}, 2)
		story.Show("votes=%d", 2)
		require.Equal(t, want, out.String())
	}
}

// Fold breaks English between words and Chinese between characters, so that the parts fit in pageWidth (97
// columns) where possible.
func TestALongLineIsFolded(t *testing.T) {
	// A Chinese character takes three bytes, so half[3:] is one character shorter than half.
	word, half := strings.Repeat("x", 60), strings.Repeat("字", 48) // 60 and 96 columns
	for line, want := range map[string][]string{
		"short":                              {"short"},
		word + " " + word:                    {word, word},
		word + " a " + word + " b":           {word + " a", word + " b"},
		word + strings.Repeat(" ", 50) + "c": {word + strings.Repeat(" ", 37), "c"},
		word + word:                          {word + word}, // a word stays whole
		half + "二":                           {half, "二"},
		half + "，二":                          {half[3:], "字，二"}, // a line does not begin with a comma
		half[3:] + "（x）":                     {half[3:], "（x）"}, // or end with an opening bracket
		word + half:                          {word + strings.Repeat("字", 18), strings.Repeat("字", 30)},
	} {
		require.Equal(t, want, Fold(line, pageWidth))
	}
}

// Simplify converts Traditional Chinese to Simplified Chinese, both the characters and the vocabulary. The
// function Unsettled lists the parts of a text that cannot be converted reliably.
func TestSimplify(t *testing.T) {
	for traditional, want := range map[string]string{
		"「日誌複製」的訊息":                       "“日志复制”的消息",
		"程式碼與程式":                          "代码与程序", // The longest word wins.
		"執行程式":                            "执行程序",  // Matching starts at the left, so 行程 is not seen.
		"見book/zh-TW/2.2.md，用-lang zh-TW": "见book/zh-CN/2.2.md，用-lang zh-CN",
		"a \xff byte?":                    "a \xff byte?",
	} {
		require.Equal(t, want, Simplify(traditional))
		require.Empty(t, Unsettled(traditional))
	}
	// 儲存 is an ambiguous word, and 龜 is an unknown character.
	require.Equal(t, []string{"儲存", "龜"}, Unsettled("儲存，龜"))
}

// The word 檔案 is converted to 文件 where it is part of the format, but not where it is the argument for %s.
func TestValuesAreNotConverted(t *testing.T) {
	var out strings.Builder
	Story{Out: &out, In: Simplified}.Explain(Text{ZH: "檔案%s"}, "檔案")
	require.Equal(t, "   文件檔案\n", out.String())
}

func TestTheTablesHaveNoDuplicateWords(t *testing.T) {
	for _, candidates := range entries() {
		seen := map[string]bool{}
		for _, e := range candidates {
			require.False(t, seen[e.from], "%s is there twice", e.from)
			seen[e.from] = true
		}
	}
}
