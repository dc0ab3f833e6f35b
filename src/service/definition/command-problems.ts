/** Rejects an invalid `command`, `setup` or `envFile`, and the parts of a definition that its runtime cannot have. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { shownValue as shown } from '../../base/shown-value.ts'
import { refusedFields } from '../../config/service-runtimes.ts'
import type { ProgramDefinition, ServiceDefinition } from './definition.ts'
import { parseAddress } from './isolation.ts'
import { checkFields } from './unknown-fields.ts'

const MIN_WAIT_MS = 1_000
const MAX_WAIT_MS = 900_000

const valueAt = (object: object, path: string): unknown =>
  path.split('.').reduce<unknown>((value, name) => Reflect.get(Object(value), name), object)

export function checkCommands(definition: ServiceDefinition, refuse: Refuse): void {
  checkIsolation(definition, refuse)
  const programs = [definition, ...Object.values(definition.services ?? {})]
  const runtime = programs.every(({ command }) => command === undefined) ? 'entry' : 'command'
  for (const program of programs) {
    if (runtime === 'command') checkCommand(program, refuse)
    for (const [field, hint] of refusedFields(runtime))
      if (valueAt(program, field) !== undefined) refuse(`has both \`${runtime}\` and \`${field}\``, hint)
    const { ready } = program
    if (ready !== undefined && !(ready instanceof RegExp) && (typeof ready !== 'string' || ready === ''))
      refuse(`has ready: ${shown(ready)}`, "a text or a pattern that a line of its output has, such as 'Started'")
  }
  for (const field of ['outageMs', 'recoveryMs'] as const) {
    const value = definition[field]
    if (value !== undefined && (!Number.isInteger(value) || value < MIN_WAIT_MS || value > MAX_WAIT_MS))
      refuse(`has ${field}: ${shown(value)}`, `a whole number of milliseconds from ${MIN_WAIT_MS} to ${MAX_WAIT_MS}`)
  }
}

const isCommand = (words: unknown): boolean =>
  Array.isArray(words) && words.every(word => typeof word === 'string') && Boolean(words[0])

export function checkSetup(definition: ServiceDefinition, refuse: Refuse): void {
  const commands = [definition, ...Object.values(definition.services ?? {})].flatMap(({ setup = [] }) => setup)
  // The value is not shown, since a command may have a password.
  if (!commands.every(one => isCommand(typeof one === 'string' ? [one.trim()] : one)))
    refuse('has a `setup` that is no list of commands', "for example ['alembic upgrade head', ['node', 'seed.js']]")
  if (commands.length === 0) return
  if (definition.sqlite !== undefined)
    refuse(
      "has both `setup` and `sqlite`, but a real process cannot reach the trial's SQLite database",
      'give the SQL or the program for Node in `migrations` of `sqlite`',
    )
}

export function checkEnvFiles(
  { envFile = [] }: ProgramDefinition,
  folder: string,
  place: string,
  refuse: Refuse,
): void {
  for (const file of [envFile].flat()) {
    if (typeof file !== 'string') refuse(`has an \`envFile\` that is no path${place}`, "for example envFile: '.env'")
    if (statSync(resolve(folder, file), { throwIfNoEntry: false })?.isFile() !== true)
      refuse(
        `has an envFile that does not exist or is no regular file${place}: ${file}`,
        'the path begins at the folder of the config file; if the project has an example of it, copy that',
      )
  }
}

function checkCommand({ command, entry }: ProgramDefinition, refuse: Refuse): void {
  if (command === undefined)
    refuse('has programs with `command` and with `entry`', "give each a command: ['node', 'main.js']")
  if (!isCommand(command))
    refuse(`has command: ${shown(command)}`, "a program and its arguments, such as ['java', '-jar', 'app.jar']")
  if (entry !== undefined)
    refuse(
      'has both `command` and `entry`',
      'keep one of them: `entry` runs inside the simulation, `command` as a real process',
    )
}

function checkIsolation({ isolate = true, command }: ServiceDefinition, refuse: Refuse): void {
  if (typeof isolate === 'boolean') return
  const example = "{ passThrough: ['localhost:5672'] }"
  if (typeof isolate !== 'object' || isolate === null || Array.isArray(isolate))
    refuse(`has isolate: ${shown(isolate)}`, `give \`false\`, or ${example}`)
  checkFields(isolate, ['passThrough'], ' in `isolate`', refuse)
  const { passThrough = [] } = isolate
  // The value is not shown, since a URL may have a password.
  if (!Array.isArray(passThrough) || !passThrough.every(parseAddress))
    refuse('has a `passThrough` that is no list of HOST:PORT', `for example isolate: ${example}`)
  if (command === undefined && passThrough.length > 0)
    refuse('has both `entry` and `passThrough`', 'a simulated service reaches no real server; use `command`')
}
