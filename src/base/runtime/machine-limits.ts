/** The processors and the memory that this process may use. In a container, Node may tell those of the whole host. */
import { readFileSync } from 'node:fs'
import { availableParallelism, freemem, totalmem } from 'node:os'
import { posix } from 'node:path'

function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}

/**
 * The folders of this process's control groups, in version 1 and 2, with those above them, whose limits also hold. A
 * container may see its own group as the top folder.
 */
function groupFolders(controller: string, root: string): string[] {
  return textOf(`${root}/proc/self/cgroup`)
    .split('\n')
    .flatMap(line => {
      const [, controllers = '', path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? []
      if (path === undefined || (controllers !== '' && !controllers.split(',').includes(controller))) return []
      const top = `${root}/sys/fs/cgroup/${controllers && controller}`
      return path.split('/').map((_, depth, names) => posix.join(top, ...names.slice(0, depth + 1)))
    })
}

/** `max`, -1 and a missing file all mean that there is no limit. */
const asLimit = (value: number): number => (value > 0 ? value : Infinity)

function quotaIn(folder: string): number {
  const v1 = (): string => `${textOf(`${folder}/cpu.cfs_quota_us`)} ${textOf(`${folder}/cpu.cfs_period_us`)}`
  const [quota, period] = (textOf(`${folder}/cpu.max`) || v1()).split(' ')
  return asLimit(Number(quota) / Number(period))
}

const memoryLimitIn = (folder: string): number =>
  asLimit(Number(textOf(`${folder}/memory.max`) || textOf(`${folder}/memory.limit_in_bytes`)))

/** Leaves out the cache of files, which fills a container after `npm ci`, but is given up on demand. */
const usedMemoryIn = (folder: string): number =>
  [...textOf(`${folder}/memory.stat`).matchAll(/^(?:anon|shmem|total_rss|total_shmem) (\d+)$/gm)]
    .map(([, bytes]) => Number(bytes))
    .reduce((sum, bytes) => sum + bytes, 0)

/** A quota may be a fraction. @param root the folder that has `proc` and `sys` */
export const usableProcessors = (root = ''): number =>
  Math.min(availableParallelism(), ...groupFolders('cpu', root).map(quotaIn))

export const wholeProcessors = (): number => Math.max(1, Math.round(usableProcessors()))

/** In bytes, like `freeMemory`. */
export const totalMemory = (root = ''): number =>
  Math.min(totalmem(), ...groupFolders('memory', root).map(memoryLimitIn))

export function freeMemory(root = ''): number {
  // macOS counts its cache of files as used, so that it never seems to have room.
  const ofHost = process.platform === 'darwin' ? totalmem() / 2 - process.memoryUsage.rss() : freemem()
  const ofGroups = groupFolders('memory', root).map(folder => memoryLimitIn(folder) - usedMemoryIn(folder))
  return Math.max(0, Math.min(ofHost, ...ofGroups))
}
