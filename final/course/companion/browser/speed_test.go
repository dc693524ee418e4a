package browser

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim/paperengine"
)

// The benchmarks report what the browser's own clock has measured.

// BenchmarkAPage measures how long it takes until a walk has loaded, and until its picture has been
// drawn.
func BenchmarkAPage(bench *testing.B) {
	b := newTab(bench, pages)
	var loaded, drawn float64
	for bench.Loop() {
		b.open(replication)
		drawn += eval[float64](b, `new Promise(function wait(done) { $(".stage text") ? done(performance.now()) : requestAnimationFrame(() => wait(done)); })`)
		loaded += eval[float64](b, `performance.getEntriesByType("navigation")[0].loadEventStart`)
	}
	bench.ReportMetric(loaded/float64(bench.N), "ms/loaded")
	bench.ReportMetric(drawn/float64(bench.N), "ms/drawn")
}

// painted is an expression that presses a key at the start of a frame, and returns the time until that
// frame has been painted.
const painted = `new Promise(done => requestAnimationFrame(() => {
	const begin = performance.now(), channel = new MessageChannel();
	dispatchEvent(new KeyboardEvent("keydown", {key: %q}));
	channel.port1.onmessage = () => done(performance.now() - begin);
	channel.port2.postMessage(0);
}))`

// BenchmarkADrag jumps between the two ends of each recorded demo, which is the worst case of dragging
// the slider.
func BenchmarkADrag(bench *testing.B) {
	b := newTab(bench, pages)
	var means []float64
	for _, demo := range recordedDemos(bench) {
		b.openDemo(demo, lang.English)
		eval[any](b, `$("#pane").focus()`)
		sum := 0.0
		for range bench.N {
			sum += eval[float64](b, fmt.Sprintf(painted, "End")) + eval[float64](b, fmt.Sprintf(painted, "Home"))
		}
		means = append(means, sum/float64(2*bench.N))
	}
	slices.Sort(means)
	bench.ReportMetric(means[len(means)/2], "ms/median-demo")
	bench.ReportMetric(means[len(means)-1], "ms/slowest-demo")
}

// BenchmarkAStep measures moving through a run of more than 2,000 steps, which has five nodes and 50
// entries.
func BenchmarkAStep(bench *testing.B) {
	var acts []scenario.Act
	var do []string
	for i := range 50 {
		run, err := scenario.NewDemo("heartbeat=3 nodes=5").Record(paperengine.Engine{}, acts...)
		require.NoError(bench, err)
		act := scenario.Act{After: run.Steps[run.Start].Moves + 60, Command: fmt.Sprint("propose 3 x=", i)}
		acts, do = append(acts, act), append(do, fmt.Sprint(act.After, " ", act.Command))
	}
	b := newTab(bench, pages)
	b.open("/en/playground?do=" + url.QueryEscape(strings.Join(do, ",")))
	b.waitFor(`$(".stage .committed") && $(".strip").ariaValueMax > 2000`)
	opened := eval[float64](b, `performance.now()`)
	var step, leap float64
	for bench.Loop() {
		eval[float64](b, fmt.Sprintf(painted, "Home"))
		leap += eval[float64](b, fmt.Sprintf(painted, "End"))
		step += eval[float64](b, fmt.Sprintf(painted, "ArrowLeft"))
	}
	bench.ReportMetric(step/float64(bench.N), "ms/step")
	bench.ReportMetric(leap/float64(bench.N), "ms/leap")
	bench.ReportMetric(opened, "ms/opened")
}

// BenchmarkTheFrontDoor measures the time from requesting the front door of a running cluster, with an
// empty cache, until the map shows the leader.
func BenchmarkTheFrontDoor(bench *testing.B) {
	cluster, _ := startCluster(bench)
	b := newTab(bench, cluster)
	var drawn float64
	for bench.Loop() {
		b.open("/en/")
		b.waitFor(`$(".stage .leader")`)
		drawn += eval[float64](b, `performance.now()`)
	}
	bench.ReportMetric(drawn/float64(bench.N), "ms/drawn")
}

// frameTimes plays the next step of a picture. For each frame of its motion, it returns how long the main
// thread was busy with scripts, style, layout and painting.
const frameTimes = `(async () => {
	const times = [], channel = new MessageChannel();
	do {
		await new Promise(requestAnimationFrame);
		const begin = performance.now();
		if (times.length === 0) $("#next").click();
		await new Promise(done => { channel.port1.onmessage = done; channel.port2.postMessage(0); });
		times.push(performance.now() - begin);
	} while ($(".motion"));
	return times;
})()`

// BenchmarkMotion plays one step from the middle of each lesson's and each walk's picture.
func BenchmarkMotion(bench *testing.B) {
	b := newTab(bench, pages)
	b.resize(1280, 720)
	var all, firsts []float64
	for _, w := range walksWithPictures(bench) {
		b.prefer("light")
		b.open("/en/" + w.File())
		b.showCue(len(w.Cues) / 2)
		eval[any](b, `$("#previous").click()`)
		b.allowMotion()
		times := eval[[]float64](b, frameTimes)
		all, firsts = append(all, times...), append(firsts, times[0])
	}
	slices.Sort(all)
	slices.Sort(firsts)
	bench.ReportMetric(float64(len(all)), "frames")
	bench.ReportMetric(all[len(all)*95/100], "ms/p95-frame")
	bench.ReportMetric(firsts[len(firsts)/2], "ms/median-first-frame")
}
