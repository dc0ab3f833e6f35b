/**
 * Draws Jepsen's `latency-raw` plot as SVG: a point for each operation at the time of its invocation and its latency.
 * The shape is the operation's `f`. Colour and filling both show the outcome. Faults are shaded.
 */
import { shortened } from '../../src/base/text/shortened.ts'
import { escapeHtml } from '../html/escape.ts'
import type { Latencies } from './latencies.ts'

/** Pixels. The row `TOP` has operations that never completed, and the row `BOTTOM` those that took no time. */
const LEFT = 100
const RIGHT = 1270
const TOP = 30
const HIGH = 50
const LOW = 220
const BOTTOM = 240
/** If identical marks fall within a square of this many pixels, only the first is drawn. */
const CELL = 3
/** Outcomes are drawn in this order, so that an `ok` never hides another outcome. */
const OUTCOMES = ['ok', 'info', 'fail'] as const
/** The most frequent functions have a shape of their own, and the others share the last. */
const SHAPES = [
  'M-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0',
  'M0-5 5 4H-5z',
  'M-4-4H4V4H-4z',
  'M0 5 5-4H-5z',
  'M0-6 4 0 0 6-4 0z',
  'M-4-5H4L-4 5H4z',
  'M-5-4V4L5-4V4z',
  'M-6-2H6V2H-6z',
]

/** @param isMicros whether times are known to be microseconds. A history file does not state its unit. */
export function latencyPlotHtml({ points, faults }: Latencies, isMicros: boolean): string {
  const { start, end, least, most } = extentOf(points)
  if (isMicros ? points.size === 0 : most === 0) return ''
  // The times of a trial count from its start, as on the rest of its page. Those of a file may count from 1970.
  const origin = isMicros ? 0 : start
  const span = end - origin || 1
  const low = Math.floor(Math.log10(most === 0 ? 1 : least))
  const decades = Math.max(1, Math.ceil(Math.log10(most)) - low)
  const x = (time: number): number => Math.round(LEFT + (RIGHT - LEFT) * Math.min(1, Math.max(0, time - origin) / span))
  const y = (latency: number): number =>
    latency <= 0 ? BOTTOM : Math.round(Math.max(TOP, LOW - ((LOW - HIGH) * (Math.log10(latency) - low)) / decades))

  const shown = (value: number): string => (value < 1e6 ? String(Number(value.toPrecision(6))) : value.toExponential())
  const row = (at: number, text: string): string =>
    `<path class="lane" d="M${LEFT} ${at}H${RIGHT}"/>${label(LEFT - 10, at + 4, 'end', text)}`
  const unit = 'in the time unit of the history'
  const parts = [
    // Overlapping faults are darker, but only up to the opacity of their group.
    '<g opacity=".3">',
    ...faults.map(({ text, from, to }) => {
      const box = `x="${x(from)}" y="${TOP}" width="${Math.max(2, x(to ?? from) - x(from))}" height="${BOTTOM - TOP}"`
      return `<rect class="shade" ${box}><title>${escapeHtml(text)}</title></rect>`
    }),
    '</g>',
    label(0, 12, 'start', isMicros ? 'latency (ms)' : `latency (${unit})`),
    label(RIGHT, BOTTOM + 36, 'end', isMicros ? 'time of invocation (s)' : `time since the first invocation (${unit})`),
    row(TOP, 'no completion'),
    row(BOTTOM, '0'),
  ]
  for (let power = low; power <= low + decades; power++)
    parts.push(row(y(10 ** power), shown(10 ** power / (isMicros ? 1e3 : 1))))
  const step = [1, 2, 5, 10].map(one => one * 10 ** Math.floor(Math.log10(span / 12))).find(one => span / one <= 12)!
  for (let time = 0; time <= span; time += step)
    parts.push(label(x(origin + time), BOTTOM + 20, 'middle', shown(time / (isMicros ? 1e6 : 1))))

  const sizeOf = (f: string, outcome: (typeof OUTCOMES)[number]): number => points.get(f)![outcome].length / 2
  const totalOf = (f: string): number => OUTCOMES.reduce((sum, outcome) => sum + sizeOf(f, outcome), 0)
  const names = [...points.keys()].sort((a, b) => totalOf(b) - totalOf(a))
  const groups = SHAPES.map((_, at) => names.slice(at, at === SHAPES.length - 1 ? undefined : at + 1))
  for (const outcome of OUTCOMES)
    groups.forEach((group, shape) => {
      const cells = new Map<number, string>()
      for (const pairs of group.map(f => points.get(f)![outcome]))
        for (let at = 0; at < pairs.length; at += 2) {
          const left = x(pairs[at]!)
          const top = y(pairs[at + 1]!)
          const cell = Math.floor(left / CELL) * BOTTOM + Math.floor(top / CELL)
          if (!cells.has(cell)) cells.set(cell, `${left},${top}`)
        }
      if (cells.size === 0) return
      const id = `mark-${outcome}-${shape}`
      const marks = ['start', 'mid', 'end'].map(place => `marker-${place}="url(#${id})"`).join(' ')
      parts.push(
        `<marker id="${id}" overflow="visible"><path class="${outcome}" d="${SHAPES[shape]}"/></marker>`,
        `<polyline fill="none" ${marks} points="${[...cells.values()].join(' ')}"/>`,
      )
    })
  const legend = [
    ...OUTCOMES.map(one => key(one, 0, `${one}: ${names.reduce((sum, f) => sum + sizeOf(f, one), 0)}`)),
    ...groups.map((group, shape) => (group.length === 0 ? '' : key('shape', shape, shortened(group.join(', '), 80)))),
    faults.length === 0 ? '' : key('shade', 2, 'fault'),
  ]
  return `<section id="latency" class="block"><h2>Latency and outcome of the operations</h2>
<div><svg viewBox="0 0 ${RIGHT + 30} ${BOTTOM + 42}" role="img" aria-label="Latency of each operation over time">
${parts.join('\n')}
</svg></div>
<p>${legend.join('')}</p></section>`
}

/** `least` and `most` cover only positive, finite latencies, because the scale is logarithmic. */
function extentOf(points: Latencies['points']): Record<'start' | 'end' | 'least' | 'most', number> {
  let start = Infinity
  let end = -Infinity
  let least = Infinity
  let most = 0
  for (const pairs of [...points.values()].flatMap(Object.values) as number[][])
    for (let at = 0; at < pairs.length; at += 2) {
      const time = pairs[at]!
      const latency = pairs[at + 1]! === Infinity ? 0 : pairs[at + 1]!
      ;[start, end] = [Math.min(start, time), Math.max(end, time + latency)]
      if (latency > 0) [least, most] = [Math.min(least, latency), Math.max(most, latency)]
    }
  return { start, end, least, most }
}

const label = (x: number, y: number, anchor: string, text: string): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}">${text}</text>`

const key = (style: string, shape: number, text: string): string =>
  `<span><svg viewBox="-7 -7 14 14"><path class="${style}" d="${SHAPES[shape]}"/></svg>${escapeHtml(text)}</span>`

export const LATENCY_STYLE = `
#latency div { overflow-x: auto; }
#latency div svg { display: block; min-width: 900px; max-width: 1400px; }
#latency text { fill: var(--dim); font-size: 12px; }
#latency .lane { stroke: var(--line); }
#latency .shade { fill: var(--dim); fill-opacity: .35; }
#latency .shape { fill: var(--dim); }
#latency .ok { fill: var(--accent); transform: scale(.6); }
#latency .info { fill: var(--card); stroke: var(--warn); stroke-width: 1.4; }
#latency .fail { fill: var(--bad); stroke: var(--ink); }
#latency p { display: flex; flex-wrap: wrap; gap: 2px 18px; margin: 0; font-size: 12px; }
#latency p svg { width: 14px; margin-right: 4px; vertical-align: -3px; }
:root.scripted .fitted:has(#latency) { height: auto; }
@media screen and (min-width: 1021px) and (min-height: 700px) {
.scripted .fitted:has(#latency) .screen { flex: none; height: calc(100vh - 64px); }
}
`
