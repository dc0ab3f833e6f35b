/**
 * Builds the modules that a service may need, before any trial begins. Only a run shows whether a program uses its
 * client. But the compilers serve nothing else, so the user who has installed them has asked for the build.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { clearInterval, setInterval } from 'node:timers'
import { PACKAGE } from '../../../../../base/package-folder.ts'
import { PULSE } from '../../../../../base/runtime/pulse.ts'
import { onReload } from '../../../../../base/runtime/reload.ts'
import type { ProgramDefinition, ServiceDefinition } from '../../../../definition/definition.ts'
import { AS_COMMAND } from '../machine/host.ts'
import type { BuildFailure } from './build-program.ts'
import { clientsSeenFrom, type WrappingClient } from './installed.ts'

const PROGRAM = 'dist/src/service/hosting/node/librdkafka/module/build-program.js'
const PULSE_EVERY_MS = 500

const failures = new Map<string, string>()
onReload(() => failures.clear())

/** Says why the build of the client's module has failed, and what to do. */
export const buildFailureOf = ({ moduleFile }: WrappingClient): string | undefined => failures.get(moduleFile)

interface DefinedService {
  readonly serviceDefinition?: unknown
  readonly userCode: { readonly folder: string }
}

/** The clients that the programs of a service can load in the simulation. */
export function clientsOfService({ serviceDefinition, userCode }: DefinedService): readonly WrappingClient[] {
  const definition = serviceDefinition as ServiceDefinition
  const programs: readonly ProgramDefinition[] = [definition, ...Object.values(definition.services ?? {})]
  const folders = programs.flatMap(({ entry }) => (entry === undefined ? [] : dirname(resolve(userCode.folder, entry))))
  const replaced = Object.keys(definition.standIns ?? {})
  return [...new Set(folders.flatMap(clientsSeenFrom))].filter(({ name }) => !replaced.includes(name))
}

/** A build that fails is only noted, because it concerns no trial but one that uses the client. */
export async function buildModules(clients: readonly WrappingClient[], signal?: AbortSignal): Promise<void> {
  for (const client of clients) {
    if (client.compilers() === undefined || !client.hasSource || existsSync(client.moduleFile)) continue
    if (failures.has(client.moduleFile)) continue
    // The watchdogs must not take the wait for a trial that hangs.
    const pulse = setInterval(() => PULSE.publish(undefined), PULSE_EVERY_MS)
    await build(client, signal).finally(() => clearInterval(pulse))
  }
}

async function build(client: WrappingClient, signal: AbortSignal | undefined): Promise<void> {
  signal?.throwIfAborted()
  const child = spawn(process.execPath, [join(PACKAGE, PROGRAM), client.folder], { stdio: ['ignore', 'pipe', 2] })
  const stop = (): void => void child.kill()
  let output = ''
  child.stdout!.on('data', chunk => (output += chunk))
  signal?.addEventListener('abort', stop)
  const [code, killedBy] = await once(child, 'close').finally(() => signal?.removeEventListener('abort', stop))
  signal?.throwIfAborted()
  if (code === 0) return
  const ending = { isOfSource: false, reason: `its process has ended with ${killedBy ?? `exit code ${code}`}` }
  const { isOfSource, reason } = output.startsWith('{') ? (JSON.parse(output) as BuildFailure) : ending
  const subject = `the librdkafka of ${client.name} ${client.version}`
  const needs = `It needs 2 GB of memory, and writes to ${dirname(client.moduleFile)}; the next run continues it`
  const sentence = isOfSource
    ? `${subject} does not compile to WebAssembly (${reason}): ${AS_COMMAND}`
    : `the build of ${subject} has failed: ${reason}. ${needs}`
  failures.set(client.moduleFile, sentence)
}
