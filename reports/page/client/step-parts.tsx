/** The parts of the selected step that the reports of both runs and histories show. */
import { whyChain } from '../../chain/why-chain.ts'
import type { PageData, StepExchange } from '../page-data.ts'
import { Sentence } from './sentence.tsx'

interface Props {
  readonly data: PageData
  /** The index of the step in the story. */
  readonly index: number
}

export const StepTitle = ({ data, index }: Props) => (
  <p class="title" data-step={index + 1}>
    <b>Step {index + 1}.</b> <Sentence text={data.story[index]!.text} />
  </p>
)

export function Why({ data: { story, details }, index }: Props) {
  if (details === undefined)
    return <p class="dim">An earlier version wrote this report. Replay the run to see requests and causes.</p>
  const { numbers, ending } = whyChain(
    details.map(({ why }) => why),
    index + 1,
  )
  return (
    <section class="causes">
      <h3>Why did this happen?</h3>
      <p class="ending">{ending}</p>
      {numbers.length > 1 && (
        <ol>
          {numbers.map(number => (
            <li key={number} class={details[number - 1]!.why.origin}>
              <a href={`#step=${number}`}>
                <b>{number}.</b> <Sentence text={story[number - 1]!.text} />
              </a>
            </li>
          ))}
        </ol>
      )}
    </section>
  )
}

export const Texts = ({ request, response }: NonNullable<StepExchange['contents']>) => (
  <>
    <h3>Request</h3>
    <pre class="request">{request}</pre>
    <h3>Response</h3>
    {response === null ? <p class="dim">None came.</p> : <pre class="response">{response || 'no rows'}</pre>}
  </>
)
