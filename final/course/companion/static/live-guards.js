// This module keeps a page from acting on a click or a key that the reader has not meant as a
// command.

/**
 * ignoreRepeat drops the second click of a double click, and an Enter that is being held down.
 *
 * @param {MouseEvent & KeyboardEvent} event
 */
function ignoreRepeat(event) {
  if (event.detail > 1 || (event.repeat && event.key === "Enter")) {
    event.preventDefault();
    event.stopPropagation();
  }
}

// pressedOnce holds the attributes for a button that can take the place of another, as Kill takes
// that of Start. They also work on an element that contains such buttons.
export const pressedOnce = { onClickCapture: ignoreRepeat, onkeydown: ignoreRepeat };

/**
 * leaveToInputMethod keeps the key that ends a word of an input method from acting on the page as
 * well. Safari reports that key after the composition has ended, so only its keyCode tells. The
 * function must be a form's onKeyDownCapture.
 *
 * @param {KeyboardEvent} event
 */
export function leaveToInputMethod(event) {
  if (event.keyCode !== 229) return;
  event.stopPropagation();
  if (event.key === "Enter") event.preventDefault();
}
