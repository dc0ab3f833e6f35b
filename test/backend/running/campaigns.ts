/** Runs `trial run --bootstrap-server`, and reads what it has left. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { checkHistory } from '../../../checkers/recorded/check-history.ts'
import { clusterAccess } from '../../../src/backend/running/client-settings.ts'
import { RunningCluster } from '../../../src/backend/running/running-cluster.ts'
import { emptyFolder, trialInNewProcess } from '../../cli/run-cli.ts'

export const WORKLOADS = ['bank', 'idempotent', 'offsets', 'produce-consume', 'transactions']

/** Also expects that the stored history of each trial gets the verdict of the trial again. */
export async function campaignOn(servers: string, flags: string) {
  const cwd = emptyFolder()
  const outcome = await trialInNewProcess(cwd, 'run', ...flags.split(' '), '--bootstrap-server', servers)
  const runs = join(cwd, 'reports/runs')
  const trials = readdirSync(runs)
    .filter(name => name.includes('-cluster'))
    .map(name => {
      const read = (file: string): string => readFileSync(join(runs, name, file), 'utf8')
      const { verdict, anomaly } = JSON.parse(read('verdict.json')) as { verdict: string; anomaly: string | null }
      const history = read('history.jsonl').trim().split('\n')
      expect(checkHistory(history.map(line => JSON.parse(line))).verdict, name).toBe(verdict)
      return { workload: JSON.parse(read('plan.json')).workload as string, verdict, anomaly }
    })
  return { ...outcome, cwd, trials: trials.sort((a, b) => a.workload.localeCompare(b.workload)) }
}

export async function topicsOn(servers: string): Promise<string[]> {
  const cluster = new RunningCluster(clusterAccess(servers, undefined))
  const { topics } = await cluster.metadata(null).finally(() => cluster.close())
  return topics.flatMap(({ name, isInternal }) => (isInternal ? [] : name!))
}
