/** Tests that a run with several violations is replayed as the one that was reported. */
import { resolve } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

it('the token, the plan file and the run folder keep the reported anomaly', LONG, async () => {
  const cwd = emptyFolder()
  // The first violation of this plan is `unseen`.
  const plan = resolve('test/corpus/kip-101-truncation-to-high-watermark.trial.json')
  const flags = '--anomaly leader-completeness --shrink-budget 2 --write a.trial.json'.split(' ')
  const token = /t6\w{50,}/.exec((await trial(cwd, 'shrink', plan, ...flags)).stdout)![0]
  const replays = [token, 'a.trial.json', token.slice(0, 12)].map(run => `replay ${run} --no-report`)
  for (const line of [...replays, `shrink ${token} --shrink-budget 2`])
    expect((await trial(cwd, ...line.split(' '))).stdout, line).toContain('FAIL leader-completeness ')
})
