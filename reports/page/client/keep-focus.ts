/** Keeps the keyboard's focus on the page and in view, when a control goes away or the page scrolls off it. */

/** The browser would drop the focus of a removed or disabled control to the top of the page. */
export function keepFocus(): void {
  const app = document.getElementById('app')!
  let focused: Element | undefined
  app.addEventListener('focusin', ({ target }) => void (focused = target as Element))
  new MutationObserver(() => {
    if (focused === undefined || (focused.isConnected && !focused.matches(':disabled, [hidden] *'))) return
    if (document.activeElement === document.body || document.activeElement === focused) focusDetails()
    else focused = undefined
  }).observe(app, { subtree: true, childList: true, attributeFilter: ['disabled', 'hidden'] })
}

export function isInView(element: Element): boolean {
  const { top, bottom } = element.getBoundingClientRect()
  return bottom > 0 && top < innerHeight
}

/** Moves the focus to the open tab if that is in view, and otherwise to the diagram above it. Does not scroll. */
export function focusDetails(): void {
  const app = document.getElementById('app')!
  const panel = app.querySelector<HTMLElement>('.panel:not([hidden])')
  const target = panel !== null && isInView(panel) ? panel : app
  app.tabIndex = -1
  target.focus({ preventScroll: true })
}
