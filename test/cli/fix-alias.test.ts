/** Tests that fixes can be named by `fix` and by the released name `mend`, wherever settings come from. */
import { Command } from 'commander'
import { expect, it } from 'vitest'
import { arrangeWords } from '../../src/cli/arrange-words.ts'
import { type GenerateFlags, generateOptionsOf } from '../../src/campaign/request/generate-settings.ts'
import { withGenerateFlags } from '../../src/cli/generate-flags.ts'
import { mergeSettings } from '../../src/cli/settings.ts'
import type { TrialConfig } from '../../src/trial/input/load-config.ts'
import { runTrials, type RunTrialsOptions } from '../../src/api/vitest/index.ts'
import { LONG } from '../long.ts'

const [ONE, OTHER] = ['KAFKA-14359', 'KAFKA-17754'] as const

function fixesOf(words: string[], config: TrialConfig = {}, environment: NodeJS.ProcessEnv = {}): readonly string[] {
  const program = new Command('trial').exitOverride()
  const command = withGenerateFlags(program.command('run [WORKLOAD...]')).action(() => {})
  program.parse(arrangeWords(program, ['run', ...words, 'bank']), { from: 'user' })
  expect(command.args).toEqual(['bank'])
  return generateOptionsOf(mergeSettings(command, command.opts<GenerateFlags>(), config, environment), 'bank').mends
}

it.each(['fix', 'mend'])('%s is a flag, a setting and an environment variable', name => {
  expect(fixesOf([`--${name}`, ONE, OTHER])).toEqual([ONE, OTHER])
  expect(fixesOf([`--${name}=${ONE}`])).toEqual([ONE])
  expect(fixesOf([], { run: { [name]: ONE } })).toEqual([ONE])
  expect(fixesOf([], {}, { [`TRIAL_${name.toUpperCase()}`]: ONE })).toEqual([ONE])
})

it('the source decides which value counts, not the name', () => {
  expect(fixesOf(['--mend', ONE], {}, { TRIAL_FIX: OTHER })).toEqual([ONE])
  expect(fixesOf([], { run: { fix: OTHER } }, { TRIAL_MEND: ONE })).toEqual([ONE])
})

it('runTrials takes fixes under both names', LONG, async () => {
  // The seed gives transaction.version 1, which this fix raises.
  const reached = async (options: Partial<RunTrialsOptions>) =>
    (await runTrials({ workload: 'transactions', seed: 'a', seeds: 1, families: [], operations: 10, ...options })).marks
  const fixed = await reached({ fixes: [OTHER] })
  expect(fixed).toEqual(await reached({ mends: [OTHER] }))
  expect(fixed).not.toEqual(await reached({}))
})
