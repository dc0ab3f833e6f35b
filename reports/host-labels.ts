/**
 * Replaces host ids such as `client-3` with readable labels such as `billing-1`. Plans, traces and JSON keep the ids,
 * and data passes through `labelled` just before it is shown. The user's own records, SQL and log lines may also
 * contain `client-3`, so a report lists those occurrences, and they are left unchanged.
 */
import { pageLabels } from './page/page-labels.ts'
import type { ReportModel } from './report-model.ts'

export interface HostLabels {
  /** The labels by host id. `program` is the name in parentheses in `client-3 (billing) reads`. */
  readonly hosts: { readonly [id: string]: { readonly label: string; readonly program?: string } }
  /** Hosts that keep their ids, because the user's texts have these too. Their labels follow in parentheses. */
  readonly ambiguous?: HostLabels['hosts']
  /** The occurrences of host ids in the user's own texts, each with a few characters of context. */
  readonly verbatim: readonly (readonly [before: string, id: string, after: string])[]
}

/** Matches a host id as a word of a sentence. An id in quotes, in a path or in an address is the user's own text. */
const HOST_ID = /(?<![^\s(])client-(?:\d+|drain|caller)(?=$|[\s)]|[,.:;](?:\s|$)|'s\b)/g
const CONTEXT = 6
/** These fields are never relabelled, because they hold only commands or the user's own texts. */
const NOT_SENTENCES: ReadonlySet<string> = new Set(
  'code contents counterexample evidence fields hostLabels records reproduce seed source verbatim workload'.split(' '),
)

/**
 * Assigns the wanted labels where they are unambiguous. `userTexts` are all texts from the user's code and definition,
 * and `taken` has the names of servers and partitions.
 */
export function hostLabels(
  wanted: HostLabels['hosts'],
  userTexts: Iterable<string>,
  taken: ReadonlySet<string>,
): HostLabels {
  const verbatim = new Map<string, HostLabels['verbatim'][number]>()
  for (const text of userTexts) {
    if (!text.includes('client-')) continue
    for (const { 0: id, index } of text.matchAll(HOST_ID)) {
      // Sentences escape or drop line breaks, quotes and the like, so the context ends before them.
      const before = /[ !#-[\]-~]*$/.exec(text.slice(Math.max(0, index - CONTEXT), index))![0]
      const after = /^[ !#-[\]-~]*/.exec(text.slice(index + id.length, index + id.length + CONTEXT))![0]
      if (id in wanted) verbatim.set(`${before}\n${id}\n${after}`, [before, id, after])
    }
  }
  const used = new Set([...taken, ...Object.keys(wanted)])
  const hosts = Object.entries(wanted).flatMap(([id, host]) => {
    // Use `billing#1` if `billing-1` is taken, for example by a partition of the topic `billing`.
    const label = used.has(host.label) ? host.label.replace(/-(?=\d+$)/, '#') : host.label
    if (used.has(label)) return []
    used.add(label)
    return [[id, { ...host, label }] as const]
  })
  // Without any context, the user's `client-3` cannot be told from ours.
  const ambiguous = hosts.filter(([id]) => verbatim.has(`\n${id}\n`))
  return {
    hosts: Object.fromEntries(hosts.filter(host => !ambiguous.includes(host))),
    ...(ambiguous.length > 0 && { ambiguous: Object.fromEntries(ambiguous) }),
    verbatim: [...verbatim.values()],
  }
}

/** A copy of plain data with labels in place of ids. */
export function labelled<T>(value: T, labels: HostLabels | undefined): T {
  if (labels === undefined || typeof value !== 'object' || value === null)
    return labels !== undefined && typeof value === 'string' ? (labelledText(value, labels) as T) : value
  if (Array.isArray(value)) return value.map(item => labelled(item, labels)) as T
  if (ArrayBuffer.isView(value)) return value
  const fields = Object.entries(value).map(([key, field]) => [
    key,
    NOT_SENTENCES.has(key) ? field : labelled(field, labels),
  ])
  return Object.fromEntries(fields) as T
}

/** Returns the report with labels in place of host ids. */
export const withLabels = (model: ReportModel): ReportModel => labelled(model, pageLabels(model.hostLabels))

function labelledText(text: string, { hosts, ambiguous = {}, verbatim }: HostLabels): string {
  if (!text.includes('client-')) return text
  for (const [id, { label, program }] of Object.entries(ambiguous))
    text = text.replaceAll(`${id} (${program})`, () => `${id} (${label})`)
  let shown = ''
  let end = 0
  for (const { 0: id, index } of text.matchAll(HOST_ID)) {
    const host = hosts[id]
    if (host === undefined) continue
    const rest = text.slice(index + id.length)
    const isUsers = verbatim.some(
      ([before, other, after]) => other === id && text.endsWith(before, index) && beginsLike(rest, after),
    )
    if (isUsers) continue
    const program = ` (${host.program})`
    shown += text.slice(end, index) + host.label
    end = index + id.length + (rest.startsWith(program) ? program.length : 0)
  }
  return shown + text.slice(end)
}

/** Works like `startsWith`, but also accepts a text that was shortened with an ellipsis within `start`. */
function beginsLike(text: string, start: string): boolean {
  const cut = text.indexOf('…')
  return text.startsWith(start) || (cut >= 0 && start.startsWith(text.slice(0, cut)))
}
