/** Seeds and tokens are found in the forms in which people paste them, for the command line and for tests. */
import { afterAll, describe, expect, it } from 'vitest'
import * as fc from 'fast-check'
import { defineWorkload } from '../../src/index.ts'
import { pastedNames } from '../../src/replay/pasted-names.ts'
import { replayToken, runTrials } from '../../src/api/vitest/index.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import seeds from '../released/701697b0/seeds.json' with { type: 'json' }
import tokens from '../released/701697b0/tokens.json' with { type: 'json' }
import earlier from '../released/c31f6158/tokens.json' with { type: 'json' }

afterAll(removeFolders)

const SEED = seeds[0]!.seed
const OTHER_SEED = seeds[2]!.seed
const TOKEN = tokens.runs[0]!.run
const OF_PROCESSES = earlier.runs.find(({ run }) => run.startsWith('r5-'))!.run
const FORMS = [
  '  % \n',
  "'%'",
  '“%”',
  '```\n%\n```',
  '%.',
  '_%_',
  'seed __%__:',
  '[36m%[39m',
  'found duplicate-id in ids, seed %: Id 1 was generated twice',
  '2026-03-02T10:15:07.1234567Z   seed    %\n  report  reports/runs/t5AHkYyJ7NKb/report.html',
  '\u001b[36m%\u001b[39m',
  "regressions: ['%'] among the options of runTrials",
  '$ npx trial replay % --no-report',
  '{"portableSeed":"%"}',
]
const namesIn = (text: string, most = 1) => pastedNames([text], most).names

describe.each([
  ['a seed', SEED],
  ['a token', TOKEN],
  ['a token of real processes', OF_PROCESSES],
])('%s', (_, word) => {
  it('is found among other text', () => {
    expect(FORMS.map(form => namesIn(form.replace('%', word)))).toEqual(FORMS.map(() => [word]))
  })
})

it('a seed or token may be broken into lines at any letter', () => {
  for (const word of [SEED, TOKEN])
    for (let at = 1; at < word.length; at += at < 40 ? 1 : 97) {
      const start = word.slice(0, at)
      const end = word.slice(at)
      expect(namesIn(`seed ${start}\r\n    ${end}\n  report  x`), start).toEqual([word])
      expect(namesIn(`> seed ${start}\n> ${end}\n> report  x`), start).toEqual([word])
      expect(pastedNames([start, end], 1).names, start).toEqual([word])
    }
})

it('the text of a failure gives its token to a command, and all its runs to `regressions`', () => {
  const text = `  seed    ${SEED}\n  replay  npx trial replay ${TOKEN} --config a.ts\n  others  ${OTHER_SEED}, ${SEED}`
  expect(pastedNames([text], 1)).toEqual({ names: [TOKEN], config: 'a.ts' })
  expect(namesIn(text, Infinity)).toEqual([SEED, TOKEN, OTHER_SEED])
})

it("a seed with options yields only to its own failure's token", () => {
  const command = `npx trial replay ${TOKEN} --config a.ts`
  expect(namesIn(`  seed    ${SEED} --ops 5\n  replay  ${command}`, Infinity)).toEqual([TOKEN])
  expect(namesIn(`${command}\nnpx trial replay ${SEED} --config a.ts`, Infinity)).toEqual([TOKEN, SEED])
})

it('a damaged seed is not skipped, so that it is refused', () => {
  const damaged = SEED.slice(0, -1)
  expect(namesIn(`seed ${damaged}.`)).toEqual([damaged])
  expect(namesIn(`${damaged}, ${OTHER_SEED}`, Infinity)).toEqual([damaged, OTHER_SEED])
})

it('replayToken refuses a text with two runs', async () => {
  await expect(replayToken(`${SEED}, ${OTHER_SEED}`, { expect: 'valid' })).rejects.toMatchObject({ code: 'usage' })
})

it('`regressions` replays the whole pasted message of a failure', LONG, async () => {
  const workload = defineWorkload({
    name: 'ids',
    generator: fc.constant({ f: 'generate' }),
    operations: [4, 4],
    client: () => async () => 1,
    checkers: [{ name: 'unique-ids' }],
  })
  const failing = runTrials({ workload, seeds: 1, faults: 'none', shrink: false, out: emptyFolder() })
  const message = await failing.then(String, (error: Error) => error.message)
  const pinned = runTrials({ workload, seeds: 0, regressions: [message], out: emptyFolder() })
  await expect(pinned).rejects.toThrow(/^This replay was expected to be valid.\nFAIL duplicate-id/)
})
