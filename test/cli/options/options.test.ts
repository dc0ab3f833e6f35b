/** A new option needs an entry in each form of its command. The other test files of this folder try those entries. */
import { Command } from 'commander'
import { afterAll, expect, it } from 'vitest'
import { withCommonFlags } from '../../../src/cli/command-context.ts'
import { COMMANDS } from '../../../src/cli/commands/index.ts'
import { LONG } from '../../long.ts'
import { removeFolders, trial } from '../run-cli.ts'
import { flagsOf, nameOf } from './form.ts'
import { CLUSTER_FORMS } from './cluster-forms.ts'
import { CHECK_FORMS, OUTPUT_FORM, TOOL_FORMS } from './other-forms.ts'
import { newProject } from './project.ts'
import { REPLAY_FORMS } from './replay-forms.ts'
import { RUN_FORMS } from './run-forms.ts'

afterAll(removeFolders)

const FORMS = [...RUN_FORMS, ...REPLAY_FORMS, ...CHECK_FORMS, ...CLUSTER_FORMS, ...TOOL_FORMS, OUTPUT_FORM]

async function definedCommands(): Promise<Map<string, Command>> {
  const commands = new Map<string, Command>()
  for (const { usage, isGroup, load } of COMMANDS) {
    const command = withCommonFlags(new Command().command(usage))
    ;(await load())(command)
    if (!isGroup) commands.set(command.name(), command)
    for (const inner of command.commands) commands.set(`${command.name()} ${inner.name()}`, inner)
  }
  return commands
}

it('every form of every command has an entry for each option', async () => {
  for (const [name, { options }] of await definedCommands()) {
    const defined = options.map(({ long }) => long!)
    const forms = FORMS.filter(({ command }) => command === name)
    expect(forms, name).not.toEqual([])
    for (const form of forms)
      expect.soft([form, OUTPUT_FORM].flatMap(flagsOf).toSorted(), nameOf(form)).toEqual(defined.toSorted())
  }
})

it('a profile causes no warning, and a flag that another one overrides does', LONG, async () => {
  const warned = async (line: string) =>
    (await trial(newProject(), 'run', '--print-config', ...line.split(' '))).stderr.match(/(?<=^\w+: )\S+/gm)
  expect(await warned('copier --profile nightly')).toBeNull()
  const line =
    'own -x 2 --until-failure --faults none --fault-rate low --no-shrink --shrink-budget 1 --no-report --trace off'
  expect(await warned(line)).toEqual(['--max-failures', '--fault-rate', '--shrink-budget', '--trace'])
})
