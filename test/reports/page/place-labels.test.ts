/** Labels of the diagram cover no other label, no mark and not the frame, and avoid lines where they can. */
// @module-tag long
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  type Box,
  crosses,
  isInside,
  type Label,
  overlap,
  placeLabels,
} from '../../../reports/page/client/diagram/place-labels.ts'

const FRAME: Box = { x: 1, y: 22, width: 398, height: 176 }
const coordinate = fc.integer({ min: -40, max: 440 })
const size = fc.integer({ min: 1, max: 90 })
const box = fc.record({ x: coordinate, y: coordinate, width: size, height: size })
const line = fc.record({ x0: coordinate, y0: coordinate, x1: coordinate, y1: coordinate })
const label = fc.record({
  width: size,
  height: fc.integer({ min: 10, max: 16 }),
  places: fc.array(fc.tuple(coordinate, coordinate), { maxLength: 6 }),
})

/** Paints boxes into a grid of pixels, and gives the greatest number of boxes on one of them. */
function mostOnOnePixel(boxes: readonly Box[]): number {
  const pixels = new Map<number, number>()
  for (const { x, y, width, height } of boxes)
    for (let row = y; row < y + height; row++)
      for (let column = x; column < x + width; column++) {
        const pixel = row * 1_000 + column
        pixels.set(pixel, (pixels.get(pixel) ?? 0) + 1)
      }
  return Math.max(0, ...pixels.values())
}

describe('labels', () => {
  it('never overlap each other, a mark or the frame', () => {
    const scene = fc.record({ labels: fc.array(label, { maxLength: 25 }), marks: fc.array(box, { maxLength: 5 }) })
    fc.assert(
      fc.property(scene, fc.array(line, { maxLength: 5 }), ({ labels, marks }, lines) => {
        const placed = placeLabels(labels, { frame: FRAME, marks, lines }).flatMap(one => one ?? [])
        expect(mostOnOnePixel(placed)).toBeLessThanOrEqual(1)
        for (const one of placed) {
          expect(isInside(one, FRAME)).toBe(true)
          expect(marks.some(mark => overlap(mark, one))).toBe(false)
        }
      }),
      { numRuns: 300 },
    )
  })

  it('take the first free place, the most important first', () => {
    const wanted: Label = {
      width: 50,
      height: 14,
      places: [
        [100, 50],
        [100, 80],
      ],
    }
    const surroundings = { frame: FRAME, marks: [], lines: [] }
    expect(placeLabels([wanted, wanted, wanted], surroundings)).toEqual([
      { x: 100, y: 50, width: 50, height: 14 },
      { x: 100, y: 80, width: 50, height: 14 },
      null,
    ])
  })

  it('stand beside lines where there is room', () => {
    const wanted: Label = {
      width: 50,
      height: 14,
      places: [
        [100, 50],
        [160, 50],
      ],
    }
    const lines = [{ x0: 90, y0: 40, x1: 140, y1: 70 }]
    expect(placeLabels([wanted], { frame: FRAME, marks: [], lines })[0]?.x).toBe(160)
  })
})

it('knows whether a line crosses a box', () => {
  const at = { x: 10, y: 10, width: 20, height: 10 }
  expect(crosses({ x0: 0, y0: 15, x1: 40, y1: 15 }, at)).toBe(true)
  expect(crosses({ x0: 15, y0: 12, x1: 16, y1: 13 }, at)).toBe(true)
  expect(crosses({ x0: 0, y0: 0, x1: 40, y1: 5 }, at)).toBe(false)
  expect(crosses({ x0: 0, y0: 40, x1: 9, y1: 0 }, at)).toBe(false)
  expect(crosses({ x0: 35, y0: 0, x1: 35, y1: 40 }, at)).toBe(false)
})
