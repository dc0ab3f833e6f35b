/** Checks of the diagram of a history from elsewhere, which draws operations as bars. */
import assert from 'node:assert/strict'
import { deafTo } from './break-page.mjs'
import { eventually } from './open-page.mjs'

async function checkBars({ page }) {
  const { left, top } = await page.$eval('.canvas canvas', canvas => {
    canvas.scrollIntoView({ block: 'center' })
    const { left, top } = canvas.getBoundingClientRect()
    return { left, top }
  })
  const bars = (await page.evaluate(() => window.drawn.texts)).filter(({ text }) => !/^#\d+$/.test(text))
  assert.ok(bars.length > 0, 'operations are drawn with their texts')
  for (const { text, left: x, top: y } of bars) {
    await page.mouse.move(left + x + 2, top + y + 4)
    const words = text.replace(/^(?:✕|\d+\.) |…$/g, '')
    const isTold = wanted => document.querySelector('.hint')?.textContent.startsWith(wanted)
    await eventually(page, isTold, `hovering over "${text}" tells the operation`, words)
    const hint = await page.$eval('.hint', ({ textContent }) => textContent)
    await page.mouse.down()
    await page.mouse.up()
    const [, from, to] = /\n(#\d+) to (.*)$/.exec(hint)
    const isAt = wanted => document.querySelector('.now > time').textContent === wanted
    await eventually(page, isAt, `a click on "${text}" leads to its end`, to === 'no end' ? from : to)
    const here = await page.$eval('.now > div', ({ textContent }) => textContent)
    assert.ok(here.includes(words), `"${text}" is told at its moment`)
  }
}

export const BARS = {
  name: 'pointing at operations',
  run: checkBars,
  kinds: ['history'],
  broken: deafTo(['pointermove']),
}
