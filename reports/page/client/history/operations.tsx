/** The operations of the clients as a table; only the rows in sight are in the document. */
import { Component } from 'preact'
import type { PageOperation } from '../../page-data.ts'
import { findOperations, type OperationColumn, type OperationQuery } from './find-operations.ts'
import type { TimeView } from '../time-view.ts'

interface Props {
  readonly operations: readonly PageOperation[]
  readonly view: TimeView
}

const COLUMNS: readonly (readonly [OperationColumn, string])[] = [
  ['from', 'time'],
  ['took', 'took'],
  ['host', 'client'],
  ['f', 'operation'],
  ['outcome', 'outcome'],
]
const ALL: OperationQuery = { search: '', show: '', sortBy: 'from', isDescending: false }
/** Rows that are drawn above the first visible one, so that scrolling up shows no gap. */
const ROWS_ABOVE = 8
/** Rows that are drawn from the first visible one on. Fewer fit into the table, so scrolling down shows no gap. */
const ROWS_FROM_TOP = 34
const NARROW = 680

interface State {
  readonly query: OperationQuery
  readonly found: readonly PageOperation[]
  /** How far the table is scrolled, in pixels. */
  readonly top: number
}

export class Operations extends Component<Props, State> {
  override state: State = { query: ALL, found: findOperations(this.props.operations, ALL), top: 0 }
  #table: HTMLDivElement | null = null

  render() {
    const { operations, view } = this.props
    const { query, found, top } = this.state
    const rowHeight = view.width < NARROW ? 46 : 29
    const first = Math.max(0, Math.floor(top / rowHeight) - ROWS_ABOVE)
    const rows = found.slice(first, first + ROWS_ABOVE + ROWS_FROM_TOP)
    return (
      <>
        <Search query={query} change={part => this.#change(part)} count={`${found.length} of ${operations.length}`} />
        <div
          class="table"
          role="table"
          aria-label="Operations"
          aria-rowcount={found.length + 1}
          ref={table => void (this.#table = table)}
          tabIndex={0}
          onScroll={event => this.setState({ top: event.currentTarget.scrollTop })}
        >
          <Header query={query} change={part => this.#change(part)} />
          <div
            role="rowgroup"
            style={{ height: `${found.length * rowHeight}px`, paddingTop: `${first * rowHeight}px` }}
          >
            {rows.map((operation, index) => (
              <Row key={operation.index} operation={operation} view={view} position={first + index + 2} />
            ))}
          </div>
        </div>
      </>
    )
  }

  #change(part: Partial<OperationQuery>): void {
    const query = { ...this.state.query, ...part }
    this.#table!.scrollTop = 0
    this.setState({ query, found: findOperations(this.props.operations, query), top: 0 })
  }
}

interface QueryProps {
  readonly query: OperationQuery
  readonly change: (part: Partial<OperationQuery>) => void
}

function Search({ query, change, count }: QueryProps & { count: string }) {
  return (
    <div class="find">
      <input
        type="search"
        id="find"
        aria-label="Search operations"
        placeholder="search: send orders-0 !ok"
        value={query.search}
        onInput={event => change({ search: event.currentTarget.value })}
      />
      <select aria-label="Outcome" value={query.show} onChange={event => change({ show: event.currentTarget.value })}>
        <option value="">every outcome</option>
        <option value="marked">of the finding</option>
        <option value="ok">ok</option>
        <option value="fail">failed</option>
        <option value="info">unknown</option>
      </select>
      <span class="dim" role="status">
        {count}
      </span>
    </div>
  )
}

function Header({ query, change }: QueryProps) {
  const { sortBy, isDescending } = query
  return (
    <div role="rowgroup" class="header">
      <div role="row" class="entry" aria-rowindex={1}>
        {COLUMNS.map(([column, name]) => (
          <span
            role="columnheader"
            key={column}
            aria-sort={sortBy !== column ? 'none' : isDescending ? 'descending' : 'ascending'}
          >
            <button onClick={() => change({ sortBy: column, isDescending: sortBy === column && !isDescending })}>
              {name} {sortBy === column ? (isDescending ? '↓' : '↑') : ''}
            </button>
          </span>
        ))}
        <span role="columnheader">value and result</span>
      </div>
    </div>
  )
}

const OUTCOMES = { ok: '✓ ok', fail: '✕ failed', info: '? unknown' } as const

interface RowProps {
  readonly operation: PageOperation
  readonly view: TimeView
  readonly position: number
}

function Row({ operation, view, position }: RowProps) {
  const { from, to, host, process, f, outcome, value, result, part, source } = operation
  const isCurrent = view.cursor >= from && view.cursor <= (to ?? from)
  const content = result === '' || result === value ? value : value === '' ? result : `${value} → ${result}`
  const name = `entry${part === 'none' ? '' : ` ${part}`}${isCurrent ? ' current' : ''}`
  return (
    <div role="row" class={name} aria-rowindex={position} title={[content, source ?? ''].join('\n').trim()}>
      <span role="cell">
        <a href={`#t=${to ?? from}`}>{view.shown(from)}</a>
      </span>
      <span role="cell">
        {to === null
          ? 'no end'
          : view.times.isOrder
            ? `to ${view.shown(to)}`
            : `${((to - from) / 1_000).toFixed(1)} ms`}
      </span>
      <span role="cell">{host || process}</span>
      <span role="cell">{f}</span>
      <span role="cell" class={outcome}>
        {OUTCOMES[outcome]}
      </span>
      <span role="cell">
        {part === 'impossible' ? <b>No order explains it: </b> : null}
        {content}
      </span>
    </div>
  )
}
