/**
 * Positions the labels of the diagram. A label must stay inside the frame and cover no other label or mark. Among such
 * positions, the one that crosses the fewest lines wins. A label that does not fit is shown only on hover.
 */

export interface Box {
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

export interface Line {
  readonly x0: number
  readonly y0: number
  readonly x1: number
  readonly y1: number
}

export interface Label {
  readonly width: number
  readonly height: number
  /** The candidate positions of its upper left corner, with the best first. */
  readonly places: readonly (readonly [x: number, y: number])[]
}

export function overlap(a: Box, b: Box): boolean {
  return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height
}

export function isInside(box: Box, frame: Box): boolean {
  return (
    box.x >= frame.x &&
    box.y >= frame.y &&
    box.x + box.width <= frame.x + frame.width &&
    box.y + box.height <= frame.y + frame.height
  )
}

/** Returns whether a line touches the box, by clipping the line against each side in turn. */
export function crosses({ x0, y0, x1, y1 }: Line, { x, y, width, height }: Box): boolean {
  let from = 0
  let to = 1
  const sides = [
    [x0 - x1, x0 - x],
    [x1 - x0, x + width - x0],
    [y0 - y1, y0 - y],
    [y1 - y0, y + height - y0],
  ] as const
  for (const [slope, distance] of sides) {
    if (slope === 0) {
      if (distance < 0) return false
    } else if (slope < 0) from = Math.max(from, distance / slope)
    else to = Math.min(to, distance / slope)
  }
  return from <= to
}

export interface LabelBounds {
  readonly frame: Box
  /** Marks that no label may cover. */
  readonly marks: readonly Box[]
  /** Lines that labels avoid where they can. */
  readonly lines: readonly Line[]
}

/** Places the labels in the given order of priority. Returns the box of each, or null if it does not fit. */
export function placeLabels(labels: readonly Label[], { frame, marks, lines }: LabelBounds): (Box | null)[] {
  const taken = [...marks]
  return labels.map(({ width, height, places }) => {
    let best: Box | null = null
    let fewest = Infinity
    for (const [x, y] of places) {
      const box = { x, y, width, height }
      if (!isInside(box, frame) || taken.some(other => overlap(box, other))) continue
      let crossed = 0
      for (const line of lines) if (crosses(line, box) && ++crossed >= fewest) break
      if (crossed >= fewest) continue
      best = box
      fewest = crossed
      if (crossed === 0) break
    }
    if (best !== null) taken.push(best)
    return best
  })
}
