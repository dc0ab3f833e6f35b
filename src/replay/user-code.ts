/** What a report adds for a run of a user's code: labels for its hosts, and its lines for code frames. */
import type { Finding } from '../../checkers/contract.ts'
import { codeExcerpts } from '../../reports/code-excerpts.ts'
import { hostLabels, labelled } from '../../reports/host-labels.ts'
import type { ReportModel } from '../../reports/report-model.ts'
import { userTexts } from '../../reports/user-texts.ts'
import type { UserCode } from '../../workloads/contract.ts'
import type { Plan } from '../plan/plan.ts'
import type { TracedRun } from './failure-report.ts'
import { filesIn } from '../trial/explain/user-files.ts'

type Run = Pick<TracedRun, 'plan' | 'timeline' | 'trace' | 'story'> & { readonly findings: readonly Finding[] }

export function userCodeOf(run: Run, { folder, hosts }: UserCode): Pick<ReportModel, 'hostLabels' | 'code'> {
  const { plan, timeline, trace, story, findings } = run
  const programs = new Map(plan.operations.flatMap(one => (one.f === 'run' ? [[one.client, one.script] as const] : [])))
  // A plan of an earlier version of the definition may have other programs on these hosts.
  const wanted = Object.entries(hosts).filter(
    ([id, { program }]) => !plan.clients.some(({ host }) => host === id) || programs.get(id) === program,
  )
  const texts = [...userTexts(timeline, trace), ...findings.flatMap(finding => wordsOfUser(finding, plan))]
  const taken = new Set([...timeline.hosts.map(({ name }) => name), ...Object.keys(timeline.partitions)])
  const sources = [...story, ...timeline.events].flatMap(({ source }) => source ?? [])
  return {
    hostLabels: hostLabels(Object.fromEntries(wanted), texts, taken),
    code: codeExcerpts(sources, filesIn(folder)),
  }
}

/** The title with the labels of the user's hosts, for a run that has no trace yet. */
export function labelledTitle(finding: Finding, plan: Plan, userCode: UserCode | undefined): string {
  const partitions = plan.topics.flatMap(({ name, partitions: length }) =>
    Array.from({ length }, (_, index) => `${name}-${index}`),
  )
  const taken = new Set([...plan.cluster.servers.map(({ host }) => host), ...partitions])
  return labelled(finding.title, userCode && hostLabels(userCode.hosts, wordsOfUser(finding, plan), taken))
}

/** The user's check writes these sentences. Ours name a host with its program: `client-3 (billing)`. */
function wordsOfUser({ checker, anomaly, title, contradiction }: Finding, plan: Plan): string[] {
  if (checker !== plan.workload && anomaly !== 'client-error') return []
  return [title, contradiction].map(text => text.replaceAll(/client-\d+ \(/g, '('))
}
