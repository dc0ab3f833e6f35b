/** What the reader has chosen in the explorer of a simulated run. */
import { hostsOfStory, orderPartitions, type Run } from './run.ts'
import { TimeView } from './time-view.ts'

/** These keys of `unfolded` contain spaces, so that they cannot clash with a partition's name. */
export const REPLICAS = 'all replicas'
export const QUORUM = 'the quorum'

export class ExplorerState extends TimeView {
  readonly run: Run
  /** Only messages of this partition and this API are shown; an empty text sets no limit. */
  partition = ''
  api = ''
  withRoutine = false
  /** The names of the hosts that the diagram hides. */
  hidden: ReadonlySet<string>
  /** Names of the partitions with open logs, and of the lists, panels and records that are open. */
  unfolded: ReadonlySet<string>
  /** The first visible offset after the reader has scrolled a partition's logs. It applies only at that cursor time. */
  scrolled: { readonly partition: string; readonly time: number; readonly from: number } | null = null

  /** Names of partitions, in the order in which they are shown. */
  readonly partitions: { readonly own: readonly string[]; readonly internal: readonly string[] }

  constructor(run: Run) {
    super(run)
    this.run = run
    this.partitions = orderPartitions(run)
    const { replicas = true, quorum = true } = run.data.involved ?? {}
    this.unfolded = new Set([
      ...this.partitions.own.slice(0, 1),
      ...(replicas ? [REPLICAS] : []),
      ...(quorum ? [QUORUM] : []),
    ])
    const parts = hostsOfStory(run)
    this.hidden = new Set(run.timeline.hosts.flatMap(({ name }) => (parts.has(name) ? [] : [name])))
  }

  /** Indices in the timeline's hosts, from top to bottom. */
  get rows(): number[] {
    const { hosts } = this.run.timeline
    return [...hosts.keys()].filter(host => !this.hidden.has(hosts[host]!.name))
  }

  /** Unfolds the logs of a partition, or a list of partitions, or folds them again. */
  toggle(name: string): void {
    const unfolded = new Set(this.unfolded)
    if (!unfolded.delete(name)) unfolded.add(name)
    this.change<ExplorerState>({ unfolded })
  }

  /** The selected message, or else those of the selected step. */
  get shownMessages(): readonly number[] {
    return this.message >= 0 ? [this.message] : (this.run.data.details?.[this.selected]?.messages ?? [])
  }

  choose(message: number): void {
    const { arrivedAt, sentAt } = this.run.timeline.messages
    this.tab = 'step'
    this.go(Math.max(arrivedAt[message]!, sentAt[message]!), message)
  }
}
