/**
 * The parent of all namespaces of the harness. They share its user namespace, so that a process can enter the network
 * of its instance together with the mounts of its run.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { lastingFolder } from '../process-group.ts'
import { type Held, hold, runInside, tool } from './holder.ts'

export interface ParentNamespace extends Held {
  /** A folder in the temporary folder, which lasts as long as the harness. */
  readonly disk: string
  /** A folder in memory, whose contents only the namespaces see. */
  readonly memory: string
}

/** New threads take over the parent, because they read what `setup` has written into its memory. */
const KEY = 'kafka-trial:parent-namespace'

let parent: Promise<ParentNamespace> | undefined

/** @throws Error with the reason for which the system refuses */
export const parentNamespace = async (): Promise<ParentNamespace> =>
  (getEnvironmentData(KEY) as ParentNamespace | undefined) ?? (parent ??= create())

async function create(): Promise<ParentNamespace> {
  const disk = await lastingFolder('mounts')
  const memory = join(disk, 'memory')
  mkdirSync(memory)
  const attempt = async (hasUserNamespace: boolean): Promise<ParentNamespace> => {
    const { held, release } = await hold(
      [],
      [...(hasUserNamespace ? ['--map-root-user'] : []), '--net', '--propagation=slave'],
      hasUserNamespace,
    )
    try {
      // In a container, root may be allowed to make a network namespace, but not to configure it.
      runInside(held, [tool('ip'), 'link', 'set', 'lo', 'up'], '--net')
      runInside(held, [tool('mount'), '--no-mtab', '--types', 'tmpfs', 'trial', memory])
      return { ...held, disk, memory }
    } catch (error) {
      release()
      throw error
    }
  }
  // In a user namespace, root would lose its access to the files of other users.
  const made = await (process.getuid!() === 0 ? attempt(false).catch(() => attempt(true)) : attempt(true))
  setEnvironmentData(KEY, made)
  return made
}
