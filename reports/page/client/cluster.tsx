/** Shows the metadata quorum or ZooKeeper, the groups, the transactions and the clocks at the selected time. */
import type { ComponentChildren } from 'preact'
import { sessionWords } from '../../trace/timeline/sessions.ts'
import type { GroupTimeline, Timeline } from '../../trace/timeline/timeline.ts'
import { type Track, valueAt } from '../../trace/timeline/track.ts'
import { type ExplorerState, QUORUM } from './explorer-state.ts'
import { hostStatus } from './host-status.ts'

const MAX_LINES = 8

interface Line {
  readonly name: string
  readonly text: string
  readonly isWrong?: boolean
  /** The colour of the status dot before the line, if it has one. */
  readonly level?: string
}

function Lines({ title, lines, children }: { title?: string; lines: readonly Line[]; children?: ComponentChildren }) {
  if (lines.length === 0 && children === undefined) return null
  return (
    <section>
      {title !== undefined && <h3>{title}</h3>}
      {children}
      {lines.slice(0, MAX_LINES).map(({ name, text, isWrong, level }) => (
        <p key={name}>
          {level !== undefined && <i class={`dot ${level}`} />}
          {name} <span class={isWrong === true ? 'wrong' : 'dim'}>{text}</span>
        </p>
      ))}
      {lines.length > MAX_LINES && <p class="dim">and {lines.length - MAX_LINES} more</p>}
    </section>
  )
}

export function Cluster({ state }: { state: ExplorerState }) {
  const { run, cursor } = state
  const { timeline } = run
  const hasZooKeeper = timeline.hosts.some(({ role }) => role === 'zookeeper')
  const isOpen = state.unfolded.has(QUORUM)
  return (
    <div class="cluster">
      {Object.entries(timeline.groups).map(([id, group]) => (
        <Group key={id} id={id} group={group} time={cursor} />
      ))}
      <Lines
        title="Transactions"
        lines={valuesAt(timeline.transactions, cursor).map(([id, { name, producerId, producerEpoch, partitions }]) => ({
          name: id,
          text: `${name}, producer ${producerId}, epoch ${producerEpoch} ${partitions.join(', ')}`,
        }))}
      />
      <Lines
        title="Clocks"
        lines={timeline.hosts.flatMap(({ name, clockAhead }) => {
          const ahead = valueAt(clockAhead, cursor) ?? 0
          const text = `${Math.abs(ahead)} ms ${ahead < 0 ? 'behind' : 'ahead'}`
          return ahead === 0 ? [] : [{ name, text, isWrong: true }]
        })}
      />
      <button class="head fold" aria-expanded={isOpen} onClick={() => state.toggle(QUORUM)}>
        {hasZooKeeper ? 'ZooKeeper and controller' : 'Metadata quorum'}
      </button>
      {isOpen && <Lines lines={quorumLines(timeline, cursor)} />}
      {isOpen && <Lines title="Sessions" lines={sessionLines(timeline, cursor)} />}
    </div>
  )
}

/** Returns each name with its value at this time, without those that do not exist then. */
function valuesAt<T extends object>(
  tracks: { readonly [name: string]: Track<T | null> },
  time: number,
): (readonly [string, T])[] {
  return Object.entries(tracks).flatMap(([name, track]) => {
    const now = valueAt(track, time)
    return now == null ? [] : [[name, now] as const]
  })
}

function quorumLines(timeline: Timeline, time: number): Line[] {
  const active = valueAt(timeline.activeController, time)?.host
  const lines = timeline.hosts.flatMap(({ name, quorum }, host) => {
    const now = valueAt(quorum, time)
    if (now?.isVoter !== true) return []
    const { level, word } = hostStatus(timeline, host, time)
    const role = name === active ? 'active controller' : now.role
    return [{ name, level, text: level === 'bad' ? word : `${role}, epoch ${now.epoch}` }]
  })
  return active === undefined ? [...lines, { name: '', text: 'no active controller', isWrong: true }] : lines
}

/** Lists the brokers' ZooKeeper sessions, and marks the broker that is the controller. It is empty in KRaft mode. */
function sessionLines(timeline: Timeline, time: number): Line[] {
  const active = valueAt(timeline.activeController, time)
  return timeline.hosts.flatMap((host, index) => {
    const session = sessionWords(host, time)
    if (session === undefined) return []
    const { level, word } = hostStatus(timeline, index, time)
    const role = host.name === active?.host ? `controller of epoch ${active.epoch}, ` : ''
    return [{ name: host.name, level, text: word === 'down' ? word : `${role}${session}` }]
  })
}

const offsetsOf = (first: number, last: number): string => (first === last ? `${first}` : `${first}–${last}`)

function Group({ id, group, time }: { id: string; group: GroupTimeline; time: number }) {
  const now = valueAt(group.state, time)
  if (now == null) return null
  const members = Object.entries(group.members).flatMap(([, { host, assigned }]) => {
    const partitions = valueAt(assigned, time)?.partitions
    return partitions === undefined ? [] : [{ name: host, text: partitions.join(', ') || 'no partition' }]
  })
  const committed = valuesAt(group.committed, time).map(([partition, { offset, by }]) => {
    const isBack = offset < (valueAt(group.committed[partition]!, time - 1)?.offset ?? 0)
    return { name: partition, text: `committed ${offset}${by && ` by ${by}`}`, isWrong: isBack }
  })
  const inFlight = valuesAt(group.inFlight, time).flatMap(([partition, { records }]) =>
    records.map(({ firstOffset, lastOffset, state, by, deliveries }) => ({
      name: `${partition} ${offsetsOf(firstOffset, lastOffset)}`,
      text: `${state}${by && ` by ${by}`}, deliveries: ${deliveries}`,
    })),
  )
  const epoch = group.protocol === 'classic' ? 'generation' : 'epoch'
  return (
    <Lines title={`Group ${id}`} lines={[...members, ...committed, ...inFlight]}>
      <p>
        {now.name}, {epoch} {now.epoch}, members: {now.members}
      </p>
    </Lines>
  )
}
