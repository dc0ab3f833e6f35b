/** Names a broken rule for clients as the cause of the findings about the records that it concerns. */
import { type Cause, type CauseCode, causeOf } from '../catalogue/mistakes.ts'
import type { CheckResult, Finding } from '../contract.ts'
import { evidenceOf } from '../evidence/evidence.ts'
import type { ClientRules } from './client-rules.ts'
import { type BrokenRule, type ClientRule, softwareOf } from './client-wire.ts'

/** For each rule its cause, and the anomalies that it can lead to. */
const EFFECTS: Readonly<Record<ClientRule, { readonly code: CauseCode; readonly anomalies: readonly string[] }>> = {
  'position-goes-back': { code: 'client-goes-back', anomalies: ['handled-twice', 'nonmonotonic-poll'] },
  'position-skips': { code: 'client-skips', anomalies: ['never-handled', 'poll-skip', 'skipped-record'] },
  'sequence-reused': {
    code: 'client-reuses-sequence',
    anomalies: ['never-handled', 'lost-write', 'inconsistent-offsets'],
  },
  'offsets-from-non-owner': { code: 'no-group-metadata', anomalies: ['handled-twice'] },
}

export const isOfClientRule = ({ evidence }: Cause): boolean => String(evidence['rule']) in EFFECTS

export function withClientCauses(
  results: readonly CheckResult[],
  rules: ClientRules | undefined,
  isOfCluster: (finding: Finding) => boolean,
): readonly CheckResult[] {
  if (rules === undefined || rules.kind === 'reference') return results
  const isBad = ({ status }: Finding): boolean => status === 'bad'
  const isClusterSound = !results.some(({ findings }) => findings.some(one => isBad(one) && isOfCluster(one)))
  const explain = (finding: Finding): Finding => {
    const broken = rules.broken.find(one => explains(one, finding))
    const isOfLibrary = rules.kind === 'library' && isClusterSound && isBad(finding)
    const cause = broken ? causeFor(broken) : isOfLibrary ? libraryCause(finding, rules) : undefined
    return cause === undefined ? finding : { ...finding, causes: [cause, ...(finding.causes ?? [])] }
  }
  return results.map(result => ({ ...result, findings: result.findings.map(explain) }))
}

/** Producer and consumer may use different libraries. The names of their hosts begin with their role. */
function libraryCause(finding: Finding, { clients }: ClientRules): Cause {
  const { role } = evidenceOf(finding)
  const own = role === undefined ? [] : clients.filter(({ host }) => host.startsWith(role))
  const software = [...new Set(own.flatMap(client => client.software ?? []))]
  const name = software.join(' and ') || (own[0] && softwareOf(own[0]))
  const text = `No monitor saw the cluster break a rule, so the ${role ?? 'client'} is at fault.`
  return causeOf('client-library', name ? `${text} It uses ${name}.` : text, { software, ...(role && { role }) })
}

/** The libraries that the causes of these findings name, or the roles of those that have no name. */
export function librariesAtFault(findings: readonly Finding[]): readonly string[] {
  const names = findings.flatMap(({ causes }) => {
    const { software = [], role = 'client' } = causes?.[0]?.evidence ?? {}
    return [software].flat().join(' and ') || `the ${String(role)}`
  })
  return [...new Set(names)]
}

/** A history names a record by its key and value, or by its value alone. */
const isNameOf = (name: string, value: unknown): boolean => name === value || name.endsWith(`: ${value}`)

function explains({ rule, key, offsets, records = [], isAnonymous }: BrokenRule, finding: Finding): boolean {
  if (finding.anomaly === rule) return finding.key === key
  if (!EFFECTS[rule].anomalies.includes(finding.anomaly) || isAnonymous === false) return false
  const { id, value, values = [], offsets: own = [] } = evidenceOf(finding)
  if (offsets === undefined)
    return finding.isUsers === true
      ? id !== undefined && records.some(name => name.includes(String(id)))
      : finding.key === key && [value, ...values].some(one => records.some(name => isNameOf(name, one)))
  const places = finding.records ?? [finding.offset ?? -1, ...own].map(offset => ({ key: finding.key, offset }))
  return places.some(place => place.key === key && place.offset >= offsets[0] && place.offset <= offsets[1])
}

function causeFor({ rule, client, key, offsets, what }: BrokenRule): Cause {
  const software = softwareOf(client)
  const text = `The client is at fault, not the cluster: ${client.host}, which uses ${software}, ${what}.`
  return causeOf(EFFECTS[rule].code, text, { rule, client: client.host, software, key, ...(offsets && { offsets }) })
}
