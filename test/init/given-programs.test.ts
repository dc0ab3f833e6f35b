/** How `--program NAME=COMMAND` finds the source of a program when NAME is the user's own word. */
import { expect, it } from 'vitest'
import { projectOf } from '../../src/init/project/project.ts'
import { findSystem } from '../../src/init/system/find-system.ts'
import { givenPrograms, hasNoSource } from '../../src/init/system/members.ts'
import { systemDraft } from '../../src/init/system/system-draft.ts'
import { SCRIPT } from './other-languages.ts'
import type { Files } from './projects.ts'

const MACHINE = { canIsolate: true, canSharePorts: true }
const programsOf = (files: Files, flag: string) =>
  findSystem({ project: projectOf(files), root: '/nowhere' }, '', givenPrograms([flag])).programs
const within = (folder: string): Files =>
  Object.fromEntries(Object.entries(SCRIPT).map(([file, text]) => [`${folder}/${file}`, text]))

it.each([
  ['python -u consumer.py', 'consumer.py'],
  ['flask --app producer run --port {port}', 'producer.py'],
  ['gunicorn consumer:app', 'consumer.py'],
  ['python3 other.py', undefined],
])('matches the command %s', (command, main) => {
  const [program] = programsOf(SCRIPT, `mine=${command}`)
  expect(hasNoSource(program!) ? undefined : program!.found.main).toBe(main)
})

it('gives a matched program its database, and starts it where the command was typed', () => {
  const draft = systemDraft(programsOf(within('shop'), 'mine=python shop/consumer.py'), MACHINE)
  expect(draft).toMatchObject({ name: 'mine', cwd: '', postgres: { migrations: ['shop'] } })
})

it('does not choose among programs that fit equally well', () => {
  expect(programsOf({ ...within('a'), ...within('b') }, 'mine=gunicorn consumer:app').map(hasNoSource)).toEqual([true])
})
