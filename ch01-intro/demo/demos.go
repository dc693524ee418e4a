// Package demo contains the demos of chapter 1.
package demo

import "insideetcd/ch01-intro/support/play"

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	{Name: "sharing", Section: "1.1", About: aboutSharing, Play: sharing},
	{Name: "uses", Section: "1.1", About: aboutUses, Play: uses},
	{Name: "history", Section: "1.1", About: aboutHistory, Play: priceOfHistory},
	{Name: "model", Section: "1.2", About: aboutModel, Play: dataModel},
	{Name: "v2", Section: "1.2", About: aboutV2, Play: compareV2WithV3},
	{Name: "doctor", Section: "1.3.1", About: aboutDoctor, Tool: doctorTool},
	{Name: "layers", Section: "1.3.2", About: aboutLayers, Play: layers},
	{Name: "undelete", About: aboutUndelete, Play: undelete},
}

// must and check are shorthands for play.Must and play.Check, which abort a demo that cannot
// continue. The short names keep the code of the demos uncluttered.
var must, check = play.Must, play.Check
