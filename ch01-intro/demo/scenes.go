// Package demo has the tour of chapter 1 (tour.go) and its scenes.
package demo

import "insideetcd/ch01-intro/support/scene"

// Scenes are explained by the walks in book/.
var Scenes = []scene.Scene{
	{Name: "uses", Section: "1.1", About: aboutUses, Play: uses},
	{Name: "history", Section: "1.1", About: aboutHistory, Play: priceOfHistory},
	{Name: "model", Section: "1.2", About: aboutModel, Play: dataModel},
	{Name: "v2", Section: "1.2", About: aboutV2, Play: compareV2WithV3},
	{Name: "doctor", Section: "1.3.1", About: aboutDoctor, Tool: doctorTool},
	{Name: "layers", Section: "1.3.2", About: aboutLayers, Play: layers},
	{Name: "where", Section: "1.3.2", About: aboutWhere, Tool: whereTool},
}

// The scenes read as the calls that they show: these end a scene that cannot go on.
var must, check = scene.Must, scene.Check
