/** Writes files into a folder that lasts for one test, and reads them as a cluster. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { readCluster } from '../../../src/formats/cluster/read-cluster.ts'
import type { ClusterFacts, DescribedCluster } from '../../../src/config/described-cluster.ts'

export type Files = Readonly<Record<string, string | Uint8Array>>

export function folderWith(files: Files): string {
  const folder = mkdtempSync(join(tmpdir(), 'cluster-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), content)
  }
  return folder
}

/** @param beside files that are there, but are not passed */
export function read(files: Files, facts: ClusterFacts = {}, beside: Files = {}): DescribedCluster {
  const folder = folderWith({ ...files, ...beside })
  return readCluster(
    Object.keys(files).map(name => join(folder, name)),
    facts,
  )
}

/** Such as `broker-1+controller@north`. */
export const layoutOf = ({ servers }: DescribedCluster): string[] =>
  servers.map(({ host, roles, rack }) => [host, ...roles.slice(1)].join('+') + (rack === null ? '' : `@${rack}`))

export const assumedIn = ({ reading }: DescribedCluster): string[] => reading.assumed.map(({ code }) => code)
export const doubtsIn = ({ doubts }: DescribedCluster): unknown[] => doubts.map(({ code }) => code)
