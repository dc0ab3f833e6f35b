/** Gets the sample that `trial init` lacks: by a question in a terminal, and elsewhere by naming its flag. */
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { writeWhole } from '../../artifacts/write-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Learned } from '../../init/learn.ts'
import { workingTopics } from '../../init/progress.ts'
import { parseSamples, readSamples } from '../../service/feeds/samples/read-samples.ts'
import type { CliOutput } from '../output.ts'

const MAX_TOPICS = 4

/** The topics that the service reads, and for which no record with a side effect was found. */
export function topicsWithoutRecords({ observed, draft, hasSideEffects }: Learned): readonly string[] {
  if (observed === undefined || hasSideEffects) return []
  const fed = draft.feeds.map(({ topic }) => topic)
  const working = workingTopics(observed)
  return fed.filter(topic => observed.topics.reads.has(topic) && !working.includes(topic)).slice(0, MAX_TOPICS)
}

/** Lines with the flags that supply what is missing. */
export function flagLines(learned: Learned): readonly string[] {
  const { observed, hasSideEffects, draft } = learned
  if (observed === undefined || observed.refusal !== undefined || hasSideEffects) return []
  const [topic] = topicsWithoutRecords(learned)
  if (topic !== undefined)
    return [
      `Or give \`trial init\` records that it accepts, as JSON or from \`kcat -C -J -e -c 20 -t ${topic}\`:`,
      ...topicsWithoutRecords(learned).map(one => `  --record ${one}=FILE`),
    ]
  return [
    'Or give `trial init` what it lacks:',
    "  --request 'POST /PATH=FILE'  a sample of a request, or with FILE alone an OpenAPI file",
    ...(draft.command === undefined ? [] : ['  -- COMMAND                   the command that starts the service']),
  ]
}

export const canAsk = (output: CliOutput): boolean => output.columns !== undefined && process.stdin.isTTY === true

/** @returns an empty text at the end of the input */
function ask(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stdout })
  return new Promise(resolve => {
    lines.once('close', () => resolve(''))
    // While it reads, the terminal sends no signal.
    lines.once('SIGINT', () => {
      lines.close()
      process.kill(process.pid, 'SIGINT')
    })
    lines.question(question, answer => {
      resolve(answer.trim())
      lines.close()
    })
  })
}

/** A pasted record is saved in the current folder, and the config refers to it. @returns values for `--record` */
export async function askForRecords(topics: readonly string[], output: CliOutput): Promise<string[]> {
  const words: string[] = []
  for (const topic of topics)
    for (;;) {
      const answer = await ask(`A record of ${topic} (a file, or JSON on one line; Enter skips): `)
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
    readSamples(answer)
    return answer
  }
  parseSamples(answer, 'the answer')
  let file = `${topic}.sample.json`
  for (let number = 2; existsSync(file); number++) file = `${topic}.sample-${number}.json`
  writeWhole(file, `${answer}\n`)
  output.line(`wrote ${file}`)
  return file
}
