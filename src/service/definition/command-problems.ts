/** Rejects a `command` that is none, and the parts of a definition that its runtime cannot have. */
import type { Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { shownValue as shown } from '../../base/shown-value.ts'
import type { ProgramDefinition, ServiceDefinition } from './definition.ts'
import { parseAddress } from './isolation.ts'
import { checkFields } from './unknown-fields.ts'

const OF_PROGRAM: { readonly [Field in keyof ProgramDefinition]?: string } = {
  entry: 'keep one of them: `entry` runs inside the simulation, `command` as a real process',
  args: 'put the arguments into `command`',
  preload: "put it into `command`: ['node', '--require', 'dotenv/config', 'main.js']",
}

const OF_SERVICE: { readonly [Field in keyof ServiceDefinition]?: string } = {
  standIns: 'a real process loads its own modules',
  sqlite: 'the files of a real process are not seen; use `postgres`, or check the topics that it writes',
  limits: 'the times of a real process depend on the load of the machine',
}

const MIN_WAIT_MS = 1_000
const MAX_WAIT_MS = 900_000

export function checkCommands(definition: ServiceDefinition, refuse: Refuse): void {
  checkIsolation(definition, refuse)
  const programs = [definition, ...Object.values(definition.services ?? {})]
  checkWaits(definition, programs, refuse)
  if (programs.every(({ command }) => command === undefined)) return
  const refuseFields = (given: object, hints: object): void => {
    for (const [field, hint] of Object.entries(hints))
      if (Reflect.get(given, field) !== undefined) refuse(`has both \`command\` and \`${field}\``, hint as string)
  }
  for (const program of programs) {
    const { command } = program
    if (command === undefined)
      refuse('has programs with `command` and with `entry`', "give each a command: ['node', 'main.js']")
    if (!Array.isArray(command) || !command.every(word => typeof word === 'string') || !command[0])
      refuse(`has command: ${shown(command)}`, "a program and its arguments, such as ['java', '-jar', 'app.jar']")
    refuseFields(program, OF_PROGRAM)
  }
  refuseFields(definition, OF_SERVICE)
}

function checkWaits(definition: ServiceDefinition, programs: readonly ProgramDefinition[], refuse: Refuse): void {
  const needsCommand = (field: string): void => {
    if (definition.command === undefined)
      refuse(`has both \`entry\` and \`${field}\``, 'a simulated service is judged in virtual time; leave it out')
  }
  for (const field of ['outageMs', 'recoveryMs'] as const) {
    const value = definition[field]
    if (value === undefined) continue
    if (field === 'recoveryMs') needsCommand(field)
    if (!Number.isInteger(value) || value < MIN_WAIT_MS || value > MAX_WAIT_MS)
      refuse(`has ${field}: ${shown(value)}`, `a whole number of milliseconds from ${MIN_WAIT_MS} to ${MAX_WAIT_MS}`)
  }
  for (const { ready } of programs) {
    if (ready === undefined) continue
    needsCommand('ready')
    if (!(ready instanceof RegExp) && (typeof ready !== 'string' || ready === ''))
      refuse(`has ready: ${shown(ready)}`, "a text or a pattern that a line of its output has, such as 'Started'")
  }
}

function checkIsolation({ isolate = false, command }: ServiceDefinition, refuse: Refuse): void {
  if (typeof isolate === 'boolean') return
  const example = "{ passThrough: ['localhost:5672'] }"
  if (typeof isolate !== 'object' || isolate === null || Array.isArray(isolate))
    refuse(`has isolate: ${shown(isolate)}`, `give \`true\`, or ${example}`)
  checkFields(isolate, ['passThrough'], ' in `isolate`', refuse)
  const { passThrough = [] } = isolate
  // The value is not shown, since a URL may have a password.
  if (!Array.isArray(passThrough) || !passThrough.every(parseAddress))
    refuse('has a `passThrough` that is no list of HOST:PORT', `for example isolate: ${example}`)
  if (command === undefined && passThrough.length > 0)
    refuse('has both `entry` and `passThrough`', 'a simulated service reaches no real server; use `command`')
}
