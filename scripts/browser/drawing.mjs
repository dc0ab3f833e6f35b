/**
 * Records what the page draws on its diagram: each text with the room that it takes, dots, lines, how many points the
 * lines have that are drawn at once, and the cursor. Runs in the page before its own script, and looks at the calls of
 * the canvas, so the page needs nothing for it.
 */
export function recordDrawing() {
  const { prototype } = CanvasRenderingContext2D
  const { measureText } = prototype
  let path = []
  const nothing = () => ({ texts: [], dots: [], lines: [], thickLines: 0, bundled: 0, cursor: null })
  window.drawn = nothing()
  const width = Object.getOwnPropertyDescriptor(HTMLCanvasElement.prototype, 'width')
  Object.defineProperty(HTMLCanvasElement.prototype, 'width', {
    ...width,
    set(value) {
      width.set.call(this, value)
      window.drawn = nothing()
    },
  })
  /** Calls `note` before the method of the canvas. */
  const listen = (name, note) => {
    const method = prototype[name]
    prototype[name] = function (...values) {
      note(this, values)
      return method.apply(this, values)
    }
  }
  listen('beginPath', () => (path = []))
  listen('moveTo', (_, [x, y]) => path.push([x, y]))
  listen('lineTo', (_, [x, y]) => path.push([x, y]))
  listen('arc', (_, [x, y, radius]) => window.drawn.dots.push({ x, y, radius }))
  listen('stroke', context => {
    if (!context.canvas.isConnected) return
    // Only the messages of the selected step are this thick.
    if (path.length === 2 && context.lineWidth > 2.5) window.drawn.thickLines++
    if (path.length === 2) window.drawn.lines.push(path.flat())
    else window.drawn.bundled += path.length
  })
  listen('fill', () => {
    // The mark above the cursor is a triangle that stands on its tip.
    if (path.length === 3 && path[0][1] === path[1][1]) window.drawn.cursor = path[2][0]
  })
  listen('fillText', (context, [text, x, y]) => {
    if (text === '') return
    const measured = measureText.call(context, text)
    const [left, right] = [x - measured.actualBoundingBoxLeft, x + measured.actualBoundingBoxRight]
    const [top, bottom] = [y - measured.actualBoundingBoxAscent, y + measured.actualBoundingBoxDescent]
    window.drawn.texts.push({ text, left, right, top, bottom })
  })
}

/**
 * Runs in the page. @returns distance in pixels from the cursor to what is drawn next to it, on its right if there is
 * anything: it grows on zooming in
 */
export function distanceToNext() {
  const { dots, texts, cursor } = window.drawn
  const ticks = texts.filter(({ text }) => /^#\d+$/.test(text))
  // Histories have no dots, but a ruler that counts events.
  if (ticks.length > 1)
    return (ticks.at(-1).left - ticks[0].left) / (ticks.at(-1).text.slice(1) - ticks[0].text.slice(1))
  const places = dots.map(({ x }) => x - cursor)
  const nearest = sign => Math.min(...places.map(x => x * sign).filter(x => x > 1))
  return Number.isFinite(nearest(1)) ? nearest(1) : nearest(-1)
}

/** Runs in the page. @returns a sentence for each text that covers another, or leaves the diagram */
export function troubleInDrawing() {
  const { texts } = window.drawn
  const canvas = document.querySelector('.canvas canvas')
  const found = []
  texts.forEach((one, index) => {
    if (one.left < -1 || one.right > canvas.clientWidth + 1 || one.bottom > canvas.clientHeight + 1)
      found.push(`"${one.text}" leaves the diagram`)
    for (const other of texts.slice(index + 1))
      // Letters that touch are no fault.
      if (
        one.left + 0.5 < other.right &&
        other.left + 0.5 < one.right &&
        one.top + 0.5 < other.bottom &&
        other.top + 0.5 < one.bottom
      )
        found.push(`"${one.text}" covers "${other.text}"`)
  })
  return found
}
