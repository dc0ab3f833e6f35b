/** Rejects the parts of a definition that its runtime cannot have. */
import { refusedFields } from '../../config/service-runtimes.ts'
import type { ProgramDefinition, ServiceDefinition } from './definition.ts'
import { parseAddress } from './isolation.ts'
import type { Refuse } from '../../definition/refusal.ts'
import { valueAt } from '../../base/schema.ts'
import { ISOLATE_EXAMPLE } from '../../definition/service-schema.ts'

export function checkCommands(definition: ServiceDefinition, refuse: Refuse): void {
  checkIsolation(definition, refuse)
  const programs = [definition, ...Object.values(definition.services ?? {})]
  const runtime = programs.every(({ command }) => command === undefined) ? 'entry' : 'command'
  for (const program of programs) {
    if (runtime === 'command') checkCommand(program, refuse)
    for (const [field, hint] of refusedFields(runtime))
      if (valueAt(program, field.split('.')) !== undefined) refuse(`has both \`${runtime}\` and \`${field}\``, hint)
  }
}

export function checkSetup(definition: ServiceDefinition, refuse: Refuse): void {
  const commands = [definition, ...Object.values(definition.services ?? {})].flatMap(({ setup = [] }) => setup)
  if (commands.length > 0 && definition.sqlite !== undefined)
    refuse(
      "has both `setup` and `sqlite`, but a real process cannot reach the trial's SQLite database",
      'give the SQL or the program for Node in `migrations` of `sqlite`',
    )
}

function checkCommand({ command, entry }: ProgramDefinition, refuse: Refuse): void {
  if (command === undefined)
    refuse('has programs with `command` and with `entry`', "give each a command: ['node', 'main.js']")
  if (entry !== undefined)
    refuse(
      'has both `command` and `entry`',
      'keep one of them: `entry` runs inside the simulation, `command` as a real process',
    )
}

function checkIsolation({ isolate = true, command }: ServiceDefinition, refuse: Refuse): void {
  if (typeof isolate === 'boolean') return
  const { passThrough = [], writable = [] } = isolate
  if (!Array.isArray(writable) || !writable.every(path => typeof path === 'string' && path !== ''))
    refuse('has a `writable` that is no list of paths', "for example isolate: { writable: ['/mnt/scratch'] }")
  // The value is not shown, since a URL may have a password.
  if (!Array.isArray(passThrough) || !passThrough.every(parseAddress))
    refuse('has a `passThrough` that is no list of HOST:PORT', `for example isolate: ${ISOLATE_EXAMPLE}`)
  if (command === undefined && passThrough.length > 0)
    refuse('has both `entry` and `passThrough`', 'a simulated service reaches no real server; use `command`')
}
