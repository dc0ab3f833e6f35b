/**
 * Tests that the seeds, tokens and files of the released commit 0e0e61156 still open. Its command line made the plans,
 * the campaign file and the run folders in `project`.
 */
import { join } from 'node:path'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { storedCampaign } from '../../../src/campaign/campaign-state.ts'
import { readExperimentToken } from '../../../src/stored/tokens/experiment-token.ts'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itReadsSeeds, itRecognises } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import seeds from './seeds.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('0e0e61156')
const { runs, withSecret, shortSeed } = tokens
/** The value that the variable had when the release wrote its files. */
const SHOP_KEY = 'k7Qz2mXv9Lr4Tb8w'

const replay = (...targets: readonly string[]) => runAll(cwd, ...targets.map(one => `replay ${one} --no-report`))
const failure = (anomaly: string) => ({ code: 1, stdout: expect.stringContaining(`FAIL ${anomaly} `) })

function setShopKey(): void {
  vi.stubEnv('SHOP_KEY', SHOP_KEY)
  onTestFinished(() => void vi.unstubAllEnvs())
}

itReadsSeeds(cwd, seeds)
itRecognises(cwd, runs, { release: '0e0e61156', recordingFormat: 7 })

it('the token of a real process has its fault, and refers to the secret in its input', () => {
  const { experiments, input } = readExperimentToken(withSecret.real)
  expect(experiments).toMatchObject([[{ fault: 'refuse', response: { status: 200, body: '{"ok":false}' } }]])
  expect(JSON.stringify(input)).toContain('{{secret:source=environment&name=SHOP_KEY}}')
})

it('an interrupted campaign has its settings and its results', () => {
  expect(storedCampaign(join(cwd, 'interrupted'), () => true)).toMatchObject({
    request: { names: ['produce-consume'], flags: { seed: 'resume', brokers: '1' } },
    trials: [{ verdict: 'valid' }, { verdict: 'valid' }],
  })
})

it('tokens, a plan and a short seed show their anomalies', LONG, async () => {
  expect(await replay(...runs.map(({ run }) => run), 'balances.trial.json', shortSeed)).toMatchObject([
    ...runs.map(({ anomaly }) => failure(anomaly)),
    failure('wrong-amount'),
    { ...failure('wrong-amount'), stderr: expect.stringContaining('may generate another trial') },
  ])
})

it('the run folder of a service is replayed, rendered and explained', LONG, async () => {
  const outcomes = await runAll(cwd, 'replay runs/notifier --no-report', 'report runs/notifier', 'why runs/notifier')
  expect(outcomes).toMatchObject([failure('handled-twice'), { ...failure('handled-twice'), code: 0 }, { code: 0 }])
})

it('a token, a plan and a recording get their secret from the environment', LONG, async () => {
  setShopKey()
  expect(await replay(withSecret.simulated, 'logins.trial.json', 'runs/real')).toMatchObject(
    ['refused-login', 'refused-login', 'never-handled'].map(failure),
  )
})

it('the token of a real process starts it with the secret', LONG, async () => {
  setShopKey()
  const [outcome] = await replay(withSecret.real)
  expect(outcome).toMatchObject(failure('never-handled'))
  expect(outcome!.stdout).toContain('"shop":"[SHOP_KEY]"')
})
