/** Selects each step of a story in a window of 1280x720, and checks that all that the page then shows belongs to it. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { withLabels } from '../../reports/host-labels.ts'
import { placeOf } from '../../reports/page/code-frame.ts'
import type { ReportModel, ReportStep } from '../../reports/report-model.ts'
import { type Page, SERIOUS } from './check-first-screen.ts'

interface Subject {
  readonly page: Page
  readonly axe: string
  readonly file: string
  readonly kind: string
}

/** What the page shows of the selected step. */
interface Shown {
  readonly selected: readonly string[]
  readonly text: string
  readonly title: string
  readonly source: string | null
  readonly markedLine: string | null
  readonly request: string | null
  /** Such as `Fetch from billing-1 to broker-2 sent 3.8477 s, arrived 3.8483 s`. */
  readonly messages: readonly string[]
  readonly exchange: string
  readonly arrows: number
  readonly chain: readonly number[]
  readonly ending: string
  /** The visible and the whole height in pixels of some parts, by their selectors. */
  readonly heights: Readonly<Record<string, readonly [visible: number, whole: number] | null>>
  readonly scrollers: readonly string[]
}

const PARTS = ['.step.here', '.canvas canvas', '.moment .code .frame', '.moment .marked', '.moment .logs']

const SHOWN = `new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done, 30)))).then(() => {
  const all = selector => [...document.querySelectorAll(selector)]
  const textOf = selector => document.querySelector(selector)?.textContent.trim() ?? null
  const heightsOf = selector => {
    const box = document.querySelector(selector)?.getBoundingClientRect()
    return box ? [Math.min(box.bottom, innerHeight) - Math.max(box.top, 0), box.height] : null
  }
  const scrolls = one => /auto|scroll/.test(getComputedStyle(one).overflowY) && one.scrollHeight > one.clientHeight + 1
  return {
    selected: all('.story [aria-current]').map(({ hash }) => hash),
    text: textOf('.step.here .x'),
    title: textOf('.moment .title'),
    source: textOf('.moment .code h3'),
    markedLine: textOf('.moment .marked'),
    request: textOf('.exchange .request'),
    messages: all('.exchange .message > p').map(({ textContent }) => textContent),
    exchange: textOf('.exchange') ?? '',
    arrows: drawn.thickLines,
    chain: all('.causes a').map(({ hash }) => Number(hash.slice('#step='.length))),
    ending: textOf('.causes .ending'),
    heights: Object.fromEntries(${JSON.stringify(PARTS)}.map(selector => [selector, heightsOf(selector)])),
    scrollers: all('.screen, .screen *').filter(scrolls).map(one => one.id || one.className),
  }
})`

async function checkSteps({ page, axe, file, kind }: Subject): Promise<void> {
  const stored = join(dirname(file), 'report.json')
  const model =
    kind === 'run' && existsSync(stored)
      ? withLabels(JSON.parse(readFileSync(stored, 'utf8')) as ReportModel)
      : undefined
  const texts = await page.evaluate<string[]>(
    `[...document.querySelectorAll('aside .step .x')].map(({ textContent }) => textContent)`,
  )
  assert.ok(texts.length > 0, 'the report has a story')
  const opening = await page.evaluate<Shown>(SHOWN)
  if (opening.markedLine !== null) assertVisible(opening, '.moment .marked', 'as the report opens')
  await page.click('aside a.step')
  await page.evaluate(SHOWN)
  assert.equal(await page.evaluate<number>('scrollY'), 0, 'a click on a step does not scroll the page')
  await page.evaluate(axe)
  for (let number = 1; number <= texts.length; number++) {
    const link = `aside a.step[href="#step=${number}"]`
    const top = `document.querySelector('${link}').getBoundingClientRect().top`
    // The reader has scrolled past the verdict, and as far as the step needs.
    await page.evaluate(`document.querySelector('.screen').scrollIntoView()
      document.querySelector('${link}').scrollIntoView({ block: 'nearest' })`)
    const before = await page.evaluate<number>(top)
    await page.click(link)
    const shown = await page.evaluate<Shown>(SHOWN)
    const where = `step ${number}`
    assert.equal(await page.evaluate<number>(top), before, `${where} holds still under the pointer`)
    assert.deepEqual(shown.selected, [`#step=${number}`], `${where} is the only selected step`)
    assert.ok(shown.text.startsWith(shown.title.replace(`Step ${number}. `, '')), `${where} has its own title`)
    checkWhy(shown, number, texts)
    for (const part of PARTS) assertVisible(shown, part, where)
    assert.deepEqual(shown.scrollers, [], `${where}: only the page scrolls`)
    if (model === undefined) checkOperation(shown, where)
    else {
      checkLine(shown, model.verdict.whatHappened[number - 1]!, model, where)
      checkRequest(shown, model.verdict.whatHappened[number - 1]!, where)
    }
    if (number === 1 || number === texts.length)
      assert.deepEqual(await page.evaluate(SERIOUS), [], `${where}: axe finds nothing serious`)
  }
}

function assertVisible({ heights }: Shown, part: string, when: string): void {
  const [visible = 0, whole = 0] = heights[part] ?? []
  assert.ok(
    visible >= whole - 1,
    `${when}: ${Math.round(visible)} of the ${Math.round(whole)} px of ${part} are visible`,
  )
}

function checkWhy({ chain, ending }: Shown, number: number, texts: readonly string[]): void {
  const where = `"Why" of step ${number}`
  if (chain.length > 0) assert.equal(chain[0], number, `${where} begins at that step`)
  assert.match(
    ending,
    /^This step (?:is a fault|is an input|is part of|reads an input)|^This is no step|^It goes back to the (?:fault|input)|needed no fault|^No fault is known|^The trial has held/,
    where,
  )
  // The fault for which a request is held comes later, and is no cause of its step.
  const origins = ending.replace(/The trial has held its .*/, '').match(/\d+/g) ?? []
  for (const origin of origins) assert.ok(chain.includes(Number(origin)), `${where} lists ${origin}`)
  if (texts[number - 1]!.startsWith('Fault')) assert.match(ending, /is a fault/, where)
  const faults = texts.flatMap((text, index) => (text.startsWith('Fault') && index + 1 < number ? index + 1 : []))
  if (faults.length > 0) assert.doesNotMatch(ending, /needed no fault/, `${where}, which comes after a fault`)
  if (number === texts.length && ending.startsWith('It goes'))
    for (const fault of faults) assert.ok(chain.includes(fault), `${where}, the last one, reaches the fault ${fault}`)
}

function checkLine({ source, markedLine }: Shown, step: ReportStep, { code = {} }: ReportModel, where: string): void {
  if (step.source === undefined) {
    if (source !== null) assert.match(source, /last call of/, `${where} has no line of its own`)
    return
  }
  const { file, line } = placeOf(step.source)
  assert.deepEqual([source, markedLine], [step.source, code[file]![line]!.trim()], `${where} shows its line`)
}

/** The first verb of a step that names a request, and the APIs that make such a request. */
const REQUESTS = [
  [/^\S+ (?:sends|appends) /, /^Produce /],
  [/^\S+ (?:reads|fetches) (?:record|offset)/, /^(?:Share)?Fetch /],
  [/^\S+ commits offset/, /^(?:OffsetCommit|TxnOffsetCommit|EndTxn) /],
] as const

function checkRequest({ messages, request, exchange, arrows }: Shown, { text, time }: ReportStep, where: string): void {
  assert.doesNotMatch(exchange, /<\d+ bytes|bytes of another protocol/, `${where} shows no raw bytes`)
  assert.equal(arrows > 0, messages.length > 0, `${where} has an arrow if it has a message`)
  if (text.startsWith('Fault')) assert.equal(exchange, '', `${where} is a fault, and has no request`)
  const [, api] = REQUESTS.find(([verb]) => verb.test(text)) ?? []
  if (api !== undefined) {
    const host = text.split(' ')[0]!
    assert.match(messages[0] ?? '', api, `${where} shows its request`)
    assert.ok(messages[0]!.split(' ').includes(host), `${where} shows a request of ${host}`)
  }
  // The ids of inputs have seven digits.
  const id = api && /^\S+ (?:sends|reads) record (\d{7})\b/.exec(text)?.[1]
  if (id) assert.ok(exchange.includes(id), `${where} shows the message with record ${id}`)
  const statement = /\b(?:INSERT INTO|UPDATE|DELETE FROM|SELECT) \S+/.exec(text)?.[0]
  const executed = /^\S+ runs the ([A-Z]+) of /.exec(text)?.[1]
  if (executed !== undefined) assert.ok(request?.includes(executed), `${where} shows the statement that is run`)
  // A step without a time may quote a statement of the reference run.
  else if (statement !== undefined && time !== undefined)
    assert.ok(request?.includes(statement.replace(/\W+$/, '')), `${where} shows its statement`)
}

/** A step of `trial check` names its operation by its function, or by that of a micro-operation. */
function checkOperation({ request, text, ending }: Shown, where: string): void {
  if (ending.includes('is an input')) assert.notEqual(request, null, `${where} shows its operation`)
  if (request !== null && !request.startsWith('txn'))
    assert.ok(text.includes(request.split(' ')[0]!), `${where} shows its own operation`)
}

export const STEPS = {
  name: 'every step',
  run: checkSteps,
  options: { size: { width: 1280, height: 720 } },
  kinds: ['run', 'history'],
  broken: `addEventListener('click', event => event.stopImmediatePropagation(), true)`,
}
