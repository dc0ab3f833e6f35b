/** Tests that fixes can be named wherever settings come from. */
import { Command } from 'commander'
import { expect, it } from 'vitest'
import { arrangeWords } from '../../../src/cli/arrange-words.ts'
import { type GenerateFlags, generateOptionsOf } from '../../../src/replay/generate-settings.ts'
import { withGenerateFlags } from '../../../src/cli/generate-flags.ts'
import { mergeSettings } from '../../../src/cli/settings.ts'
import type { TrialConfig } from '../../../src/trial/input/load-config.ts'
import { runTrials, type RunTrialsOptions } from '../../../src/api/vitest/index.ts'
import { LONG } from '../../long.ts'

const ONE = 'KAFKA-14359'
const OTHER = 'KAFKA-17754'

function fixesOf(words: string[], config: TrialConfig = {}, environment: NodeJS.ProcessEnv = {}): readonly string[] {
  const program = new Command('trial').exitOverride()
  const command = withGenerateFlags(program.command('run [WORKLOAD...]')).action(() => {})
  program.parse(arrangeWords(program, ['run', ...words, 'bank']), { from: 'user' })
  expect(command.args).toEqual(['bank'])
  return generateOptionsOf(mergeSettings(command, command.opts<GenerateFlags>(), config, environment), 'bank').fixes
}

it('fix is a flag, a setting and an environment variable', () => {
  expect(fixesOf(['--fix', ONE, OTHER])).toEqual([ONE, OTHER])
  expect(fixesOf([`--fix=${ONE}`], {}, { TRIAL_FIX: OTHER })).toEqual([ONE])
  expect(fixesOf([], { run: { fix: ONE } })).toEqual([ONE])
  expect(fixesOf([], { run: { fix: OTHER } }, { TRIAL_FIX: ONE })).toEqual([ONE])
})

it('fix is an option of runTrials', LONG, async () => {
  // The seed gives transaction.version 1, which this fix raises.
  const reached = async (options: Partial<RunTrialsOptions>) =>
    (await runTrials({ workload: 'transactions', seed: 'a', seeds: 1, faults: [], ops: 10, ...options })).marks
  expect(await reached({ fix: [OTHER] })).not.toEqual(await reached({}))
})
