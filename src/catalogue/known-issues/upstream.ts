/**
 * What the project that owns the code knows of an issue, and the words for it. docs/kafka/known-issues.md says how
 * and when this was searched.
 */

interface Found {
  /** `documented`: the manual states the behavior. `described`: by others, and no report to Kafka was found. */
  readonly status: 'fixed' | 'partly-fixed' | 'reported' | 'documented' | 'described'
  /** The ticket, proposal, part of the manual or other project. */
  readonly name: string
  /** The text that was read. */
  readonly link: string
  readonly note?: string
}

interface NotFound {
  readonly status: 'not-found'
  /** The keywords that found no report. */
  readonly searched: string
  /** Related work. */
  readonly note?: string
}

export type Upstream = Found | NotFound

const LEADS: Readonly<Record<Found['status'], string>> = {
  fixed: 'fixed later by',
  'partly-fixed': 'partly fixed later by',
  reported: 'reported in',
  documented: 'documented in',
  described: 'no report found; described by',
}

/** @param cite writes the source, such as a link in Markdown */
export function upstreamStatus(upstream: Upstream, cite: (name: string, link: string) => string): string {
  if (upstream.status === 'not-found') return 'no report found'
  return `${LEADS[upstream.status]} ${cite(upstream.name, upstream.link)}`
}

/** The status, with what was searched and the note. */
export function describeUpstream(upstream: Upstream, cite: (name: string, link: string) => string): string {
  const searched = upstream.status === 'not-found' ? ` (searched: ${upstream.searched})` : ''
  const note = upstream.note === undefined ? '' : ` ${upstream.note}`
  return `${upstreamStatus(upstream, cite)}${searched}.${note}`
}
