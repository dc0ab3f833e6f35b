/** Gets the sample that `trial init` lacks: by a question in a terminal, and elsewhere by naming its flag. */
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { writeWhole } from '../../run-store/write-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import { firstSamples, type GivenInput } from '../../init/given/given-input.ts'
import type { Learned } from '../../init/learn.ts'
import { unlessRefused } from '../../init/parsers/refused.ts'
import { whyFailed } from '../../init/progress.ts'
import { parseSamples } from '../../service/feeds/samples/read-samples.ts'
import { readSampleText } from '../../service/feeds/samples/sample-text.ts'
import type { CliOutput } from '../output.ts'

const MAX_TOPICS = 4

/** The topics that the service reads, and for which no record with a side effect was found. */
export function topicsWithoutRecords({ observed, draft, hasSideEffects }: Learned): readonly string[] {
  if (observed === undefined || hasSideEffects) return []
  const fed = draft.feeds.map(({ topic }) => topic)
  return fed.filter(topic => observed.topics.reads.has(topic)).slice(0, MAX_TOPICS)
}

/** Lines with the flags that supply what is missing. For a sample that was given, they say why it has not helped. */
export function flagLines(learned: Learned, { records, routes }: GivenInput): readonly string[] {
  const { observed, hasSideEffects, draft } = learned
  if (observed === undefined || observed.refusal !== undefined || hasSideEffects) return []
  const failing = topicsWithoutRecords(learned)
  const samplesOf = (topic: string) => records.filter(one => (one.topic ?? topic) === topic)
  const files = new Set(failing.flatMap(samplesOf).map(({ plans }) => plans[0]!.from))
  const why = whyFailed(draft, observed) ?? 'the service rejects its records'
  const reasons = [...files].map(file => `The sample ${file} does not work: ${why}`)
  const lacking = failing.filter(topic => samplesOf(topic).length === 0)
  const [topic] = lacking
  if (topic !== undefined)
    return [
      ...reasons,
      `Or give \`trial init\` records that it accepts, as JSON or from \`kcat -C -J -e -c 20 -t ${topic}\`:`,
      ...lacking.map(one => `  --record ${one}=FILE`),
    ]
  if (reasons.length > 0) return reasons
  const ofRequests = "  --request 'POST /PATH=FILE'  a sample of a request, or with FILE alone an OpenAPI file"
  const flags = [
    ...(routes.length === 0 ? [ofRequests] : []),
    ...(draft.command === undefined ? [] : ['  -- COMMAND                   the command that starts the service']),
  ]
  return flags.length === 0 ? [] : ['Or give `trial init` what it lacks:', ...flags]
}

export const canAsk = (output: CliOutput): boolean => output.columns !== undefined && process.stdin.isTTY === true

/** @returns an empty text at the end of the input */
function ask(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stdout, prompt: question })
  return new Promise(resolve => {
    lines.once('close', () => resolve(''))
    // While it reads, the terminal sends no signal.
    lines.once('SIGINT', () => {
      lines.close()
      process.kill(process.pid, 'SIGINT')
    })
    let answer = ''
    lines.on('line', line => {
      answer = `${answer}\n${line}`.trim()
      // Pasted JSON may have several lines. An empty one ends it, even if it is incomplete.
      if (line !== '' && /^[{[]/.test(answer) && !unlessRefused(() => parseSamples(answer, 'the answer'))) {
        lines.setPrompt('... ')
        return lines.prompt()
      }
      resolve(answer)
      lines.close()
    })
    lines.prompt()
  })
}

/** A pasted record is saved in the current folder, and the config refers to it. @returns values for `--record` */
export async function askForRecords(topics: readonly string[], output: CliOutput): Promise<string[]> {
  const words: string[] = []
  for (const topic of topics)
    for (;;) {
      const answer = await ask(`A record of ${topic} (a file, or JSON; Enter skips): `)
      if (answer === '') break
      try {
        words.push(`${topic}=${fileOf(answer, topic, output)}`)
        break
      } catch (error) {
        if (!(error instanceof TrialError)) throw error
        output.warn(`${error.message}: ${error.hint}`)
      }
    }
  return words
}

function fileOf(answer: string, topic: string, output: CliOutput): string {
  if (!['{', '['].includes(answer[0]!)) {
    firstSamples(readSampleText(answer), answer)
    return answer
  }
  parseSamples(answer, 'the answer')
  let file = `${topic}.sample.json`
  for (let number = 2; existsSync(file); number++) file = `${topic}.sample-${number}.json`
  writeWhole(file, `${answer}\n`)
  output.line(`wrote ${file}`)
  return file
}
