/** Shows the line that the user's code has reached at the selected time. */
import { type CodeExcerpts, frameOf, placeOf } from '../code-frame.ts'
import { shownTime } from '../shown-time.ts'
import type { ExplorerState } from './explorer-state.ts'
import { sourcesAt } from './sources-at.ts'

const CONTEXT = 4

export function SourcePanel({ state: { run, cursor }, code }: { state: ExplorerState; code: CodeExcerpts }) {
  const { host, time, sources } = sourcesAt(run, cursor)
  const places = sources.map(placeOf)
  const last = places.at(-1)
  const marked = places.flatMap(({ file, line }) => (file === last!.file ? [line] : []))
  const lines = last === undefined ? [] : frameOf(code, last.file, marked, CONTEXT)
  return (
    <div class="code">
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
    </div>
  )
}
