/** Shows a partition's leader, ISR and high watermark at the selected time, and on demand its replicas' logs. */
import type { PartitionTimeline } from '../../trace/timeline/timeline.ts'
import { valueAt } from '../../trace/timeline/track.ts'
import { type ExplorerState, REPLICAS } from './explorer-state.ts'
import { hostStatus } from './host-status.ts'
import { Pager } from './pager.tsx'
import { indexOf } from './replica-index.ts'
import { changedOffset, logBounds, type OffsetCell, type LogTable, logTable } from './replica-logs.ts'

interface Props {
  readonly state: ExplorerState
  readonly name: string
  /** Whether the logs have the whole width, without the state of the cluster beside them. */
  readonly isWide?: boolean | undefined
}

export function Partition({ state, name, isWide }: Props) {
  const isShown = state.unfolded.has(name)
  const partition = state.run.timeline.partitions[name]!
  const time = state.cursor
  const now = valueAt(partition.registration, time)
  if (now == null) return null
  const before = valueAt(partition.registration, time - 1) ?? now
  const { committed } = logBounds(partition, time)
  const highWatermark = valueAt(partition.replicas[now.leader ?? '']?.highWatermark ?? [], time) ?? committed
  const hasReplicas = state.unfolded.has(REPLICAS)
  const mark = (a: unknown, b: unknown): string => (String(a) === String(b) ? '' : 'new')
  return (
    <div class="partition">
      <button class="head" aria-expanded={isShown} onClick={() => state.toggle(name)}>
        <b>{name}</b>
        <span class={mark([now.leader, now.epoch], [before.leader, before.epoch])}>
          {now.leader === null ? 'no leader' : `leader ${now.leader}`}, epoch {now.epoch}
        </span>
        {hasReplicas && <span class={mark(now.isr, before.isr)}>ISR {now.isr.join(', ') || 'empty'}</span>}
        {hasReplicas && now.elr.length > 0 && <span class={mark(now.elr, before.elr)}>ELR {now.elr.join(', ')}</span>}
        <span>
          high watermark (HW) {highWatermark}
          {highWatermark < committed && ` (was ${committed})`}
        </span>
      </button>
      {isShown && <Logs state={state} name={name} partition={partition} isWide={isWide} />}
    </div>
  )
}

const MAX_CELL = 190
/** The width in pixels that is reserved for the host names and the high watermarks. */
const NAMES = 178
/** The extra width that a wide page reserves for longer names, and for the cluster's state beside the logs. */
const CLUSTER = 326
const WIDE_NAMES = 70
const NARROW = 680

/** The record of the finding stays in the table, crossed out, when every log has lost it. */
function shownBounds({ run, cursor }: ExplorerState, name: string, partition: PartitionTimeline) {
  const { start, end } = logBounds(partition, cursor)
  const offset = run.data.focus?.partition === name ? run.data.focus.offset : null
  const isGone = offset !== null && [...indexOf(partition).replicas.values()].some(one => one.left(offset, cursor))
  return { start, end: isGone ? Math.max(end, offset + 1) : end }
}

/**
 * The first offset of the table, unless the reader has scrolled. The table shows the offset that the finding is about,
 * or else the offset at which the logs change now, or else the end of the logs.
 */
function startOf(state: ExplorerState, name: string, partition: PartitionTimeline, room: number): number {
  const time = state.cursor
  const { start, end } = shownBounds(state, name, partition)
  const { focus } = state.run.data
  const isFocus = focus?.partition === name && focus.offset !== null && focus.offset < end
  const aim = isFocus ? focus.offset! : (changedOffset(partition, time) ?? end)
  return Math.max(start, Math.min(aim - Math.floor(room / 2), end - room))
}

function Logs({ state, name, partition, isWide }: Props & { partition: PartitionTimeline }) {
  const time = state.cursor
  const isNarrow = state.width < NARROW
  const width = state.width - (isNarrow ? NAMES : NAMES + (isWide ? WIDE_NAMES : CLUSTER))
  // This many offsets fit if each cell has its minimum width.
  const room = Math.max(2, Math.floor(width / (isNarrow ? 84 : 108)))
  const { start, end } = shownBounds(state, name, partition)
  const { scrolled } = state
  const { user } = state.run.data
  const wanted = scrolled?.partition === name && scrolled.time === time ? scrolled.from : undefined
  const from = Math.max(start, Math.min(wanted ?? startOf(state, name, partition, room), end - room))
  const table = logTable(partition, time, from, Math.min(end, from + room), user && (user.ids[name] ?? {}))
  const { to, problems } = table
  const scroll = (first: number): void => state.change({ scrolled: { partition: name, time, from: first } })
  return (
    <div class="logs">
      {to - from < end - start && (
        <Pager earlier={from > start && (() => scroll(from - room))} later={to < end && (() => scroll(to))}>
          offsets {from}–{to - 1}; the log has {start}–{end - 1}
        </Pager>
      )}
      {end === start ? (
        <p class="dim">The logs are empty.</p>
      ) : (
        <LogRows state={state} name={name} table={table} width={width} />
      )}
      <OpenedCells state={state} name={name} table={table} />
      {problems.map(text => (
        <p class="problem" key={text}>
          {text}
        </p>
      ))}
    </div>
  )
}

function LogRows({ state, name, table, width }: Props & { table: LogTable; width: number }) {
  const cellWidth = Math.min(MAX_CELL, Math.floor(width / Math.max(1, table.to - table.from)) - 6)
  const { timeline, data } = state.run
  const focus = data.focus?.partition === name ? data.focus.offset : null
  // The followers are always shown if any replica has a problem.
  const isWhole = state.unfolded.has(REPLICAS) || table.problems.length > 0 || !table.rows.some(row => row.isLeader)
  const rows = table.rows.filter(({ isLeader }) => isWhole || isLeader)
  const groups = Object.entries(timeline.groups).flatMap(([id, { committed }]) => {
    const offset = valueAt(committed[name] ?? [], state.cursor)?.offset
    return offset === undefined || data.user === undefined ? [] : [{ id, offset }]
  })
  const levelOf = (host: string): string =>
    hostStatus(
      timeline,
      timeline.hosts.findIndex(one => one.name === host),
      state.cursor,
    ).level
  return (
    <table>
      <caption>Logs of {name}</caption>
      <thead>
        <tr>
          <td />
          {table.rows[0]?.cells.map(({ offset }) => (
            <th scope="col" class={offset === focus ? 'focus' : ''} key={offset} style={{ width: `${cellWidth}px` }}>
              {offset === table.from ? `offset ${offset}` : offset}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(({ host, isLeader, isInSync, cells, highWatermark }) => (
          <tr key={host} class={levelOf(host) === 'bad' ? 'off' : ''}>
            <th scope="row">
              <i class={`dot ${levelOf(host)}`} />
              {host} <em>{isLeader ? 'leader' : isInSync ? '' : 'not in ISR'}</em>
            </th>
            {cells.map(cell => (
              <Cell
                key={cell.offset}
                state={state}
                id={cellId(name, host, cell)}
                cell={cell}
                isLastCommitted={cell.offset === highWatermark - 1}
              />
            ))}
            <td class="mark">HW {highWatermark}</td>
          </tr>
        ))}
        {groups.map(({ id, offset }) => (
          <tr key={id} class="group">
            <th scope="row">group {id}</th>
            {rows[0]?.cells.map(cell => (
              <td key={cell.offset} class={cell.offset < offset ? 'passed' : ''} />
            ))}
            <td class="mark">committed {offset}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** The key of a cell in `unfolded`. */
const cellId = (partition: string, host: string, { offset }: OffsetCell): string => `${partition} ${host} ${offset}`

interface CellProps extends Pick<Props, 'state'> {
  readonly id: string
  readonly cell: OffsetCell
  readonly isLastCommitted: boolean
}

function Cell({ state, id, cell, isLastCommitted }: CellProps) {
  const { kind, text, epoch, isNew, title } = cell
  const isGone = kind === 'missing' || kind === 'empty'
  return (
    <td class={`cell ${kind}${isNew ? ' fresh' : ''}${isLastCommitted ? ' committed' : ''}`} title={title}>
      {text === '' ? (
        kind === 'missing' && <b>missing</b>
      ) : (
        <button name="record" aria-expanded={state.unfolded.has(id)} onClick={() => state.toggle(id)}>
          {kind === 'missing' && <b>missing</b>}
          {isGone ? <s>{text}</s> : <span>{text}</span>}
          {epoch !== null && <small>epoch {epoch}</small>}
        </button>
      )}
    </td>
  )
}

/** A cell has room for only a few characters, so the whole record stands below the table. */
function OpenedCells({ state, name, table }: Props & { table: LogTable }) {
  const texts = table.rows.flatMap(({ host, cells }) =>
    cells
      .filter(cell => cell.text !== '' && state.unfolded.has(cellId(name, host, cell)))
      .map(({ title }) => `${host}: ${title}`),
  )
  return <div aria-live="polite">{texts.length > 0 && <pre>{texts.join('\n\n')}</pre>}</div>
}
