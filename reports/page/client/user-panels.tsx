/** The user's code at the cursor: the line that it has reached, the rows that it has written, and its log. */
import { Component, createRef } from 'preact'
import { frameOf, placeOf } from '../code-frame.ts'
import type { PageOutput, UserPart } from '../page-data.ts'
import { lastAtMost } from '../search-sorted.ts'
import { shownTime } from '../shown-time.ts'
import type { ExplorerState } from './explorer-state.ts'
import { sourcesAt } from './sources-at.ts'

const CONTEXT = 4
/** Lines of a list that are in the document, before and after the cursor. */
const AROUND = 60

export function UserPanels({ state, user }: { state: ExplorerState; user: UserPart }) {
  const { code, rows, log } = user
  return (
    <>
      <div class="user">
        {Object.keys(code).length > 0 && <Code state={state} user={user} />}
        {rows.lines.length > 0 && <OutputList title="Rows written" output={rows} cursor={state.cursor} />}
      </div>
      {log.lines.length > 0 && <OutputList title="Log" output={log} cursor={state.cursor} />}
    </>
  )
}

function Code({ state: { run, cursor }, user: { code } }: { state: ExplorerState; user: UserPart }) {
  const { host, time, sources } = sourcesAt(run, cursor)
  const places = sources.map(placeOf)
  const last = places.at(-1)
  const marked = places.flatMap(({ file, line }) => (file === last!.file ? [line] : []))
  const lines = last === undefined ? [] : frameOf(code, last.file, marked, CONTEXT)
  return (
    <section class="code">
      <h3>
        {sources.at(-1) ?? 'Code'}{' '}
        <span class="dim">
          {last === undefined ? 'no call yet' : time === cursor ? host : `last call of ${host}, ${shownTime(time)}`}
        </span>
      </h3>
      <code class="frame">
        {lines.map(({ number, isMarked, pieces }) => (
          <span key={number} class={isMarked ? 'marked' : ''} data-line={number}>
            <span>
              {pieces.map(([text, kind]) => (
                <span class={kind}>{text}</span>
              ))}
            </span>
          </span>
        ))}
      </code>
    </section>
  )
}

class OutputList extends Component<{ readonly title: string; readonly output: PageOutput; readonly cursor: number }> {
  readonly #list = createRef<HTMLOListElement>()
  readonly #times = Float64Array.from(this.props.output.lines, ({ time }) => time)

  override shouldComponentUpdate({ cursor }: { readonly cursor: number }): boolean {
    return cursor !== this.props.cursor
  }

  override componentDidMount(): void {
    this.componentDidUpdate()
  }

  /** Scrolls only the list: `scrollIntoView` would move the page, too. */
  override componentDidUpdate(): void {
    const list = this.#list.current!
    const top = list.querySelector<HTMLElement>('.cursor')!.offsetTop - list.clientHeight * 0.7
    // No line is cut at the top.
    list.scrollTop = [...list.querySelectorAll('li')].find(({ offsetTop }) => offsetTop >= top)!.offsetTop
  }

  render() {
    const { title, output, cursor } = this.props
    const { lines, omitted } = output
    const done = lastAtMost(this.#times, cursor) + 1
    const items = (from: number, to: number) =>
      lines.slice(Math.max(0, from), to).map(({ time, host, contents, isOfRecord, failure, endedAt }) => (
        <li class={`${time > cursor ? 'later' : ''}${isOfRecord ? ' about' : ''}`}>
          <a href={`#t=${time}`}>
            <time>{shownTime(time)}</time>
            <b>{host}</b>
            <span>
              <code>{contents}</code>{' '}
              {time <= cursor && endedAt > cursor ? <i>pending</i> : failure !== '' && <i class="wrong">{failure}</i>}
            </span>
          </a>
        </li>
      ))
    return (
      <section class="output">
        <h3>
          {title}{' '}
          <span class="dim">
            {done} of {lines.length} so far{omitted > 0 && `; ${omitted} far from the story are left out`}
          </span>
        </h3>
        <ol ref={this.#list}>
          {items(done - AROUND, done)}
          <li class="cursor">{shownTime(cursor)}</li>
          {items(done, done + AROUND)}
        </ol>
      </section>
    )
  }
}
