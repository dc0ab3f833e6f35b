/** The operations of the clients as a table, a page of rows at a time. */
import { Component } from 'preact'
import type { PageOperation } from '../../page-data.ts'
import { findOperations, type OperationColumn, type OperationQuery, OUTCOMES } from './find-operations.ts'
import { Pager } from '../pager.tsx'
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
const PAGE = 100

interface State {
  readonly query: OperationQuery
  readonly found: readonly PageOperation[]
  /** The index in `found` of the first row. */
  readonly first: number
}

export class Operations extends Component<Props, State> {
  override state: State = { query: ALL, found: findOperations(this.props.operations, ALL), first: 0 }

  render() {
    const { operations, view } = this.props
    const { query, found, first } = this.state
    const end = Math.min(found.length, first + PAGE)
    const turn = (by: number) => () => this.setState({ first: first + by })
    return (
      <>
        <Search query={query} change={part => this.#change(part)} count={`${found.length} of ${operations.length}`} />
        {found.length > PAGE && (
          <Pager earlier={first > 0 && turn(-PAGE)} later={end < found.length && turn(PAGE)}>
            rows {first + 1}–{end}
          </Pager>
        )}
        <div class="table" role="table" aria-label="Operations" aria-rowcount={found.length + 1}>
          <Header query={query} change={part => this.#change(part)} />
          <div role="rowgroup">
            {found.slice(first, end).map((operation, index) => (
              <Row key={operation.index} operation={operation} view={view} position={first + index + 2} />
            ))}
          </div>
        </div>
      </>
    )
  }

  #change(part: Partial<OperationQuery>): void {
    const query = { ...this.state.query, ...part }
    this.setState({ query, found: findOperations(this.props.operations, query), first: 0 })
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
        <option value="ok">returned</option>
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
    <div role="row" class={name} aria-rowindex={position} title={source ?? undefined}>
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
