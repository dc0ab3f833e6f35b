/** Asks in a terminal for the sample that `trial init` lacks. */
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { releaseStandardOutput, reserveStandardOutput } from '../../base/files/descriptors.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import { firstSamples } from '../../init/given/given-input.ts'
import type { Learned } from '../../init/learn.ts'
import { unlessRefused } from '../../init/parsers/refused.ts'
import { parseSamples } from '../../formats/samples/read-samples.ts'
import { readSampleText } from '../../formats/samples/sample-text.ts'
import type { CliOutput } from '../output.ts'

const MAX_TOPICS = 4

/** The topics that the service reads, and for which no record with a side effect was found. */
export function topicsWithoutRecords({ observed, draft, hasSideEffects }: Learned): readonly string[] {
  if (observed === undefined || hasSideEffects) return []
  const fed = draft.feeds.flatMap(({ topic, records }) => (records?.samples === undefined ? topic : []))
  return fed.filter(topic => observed.topics.reads.has(topic)).slice(0, MAX_TOPICS)
}

export const canAsk = (output: CliOutput): boolean => output.columns !== undefined && process.stdin.isTTY === true

/** @returns an empty text at the end of the input */
function ask(question: string): Promise<string> {
  releaseStandardOutput()
  const lines = createInterface({ input: process.stdin, output: process.stdout, prompt: question })
  return new Promise(resolve => {
    lines.once('close', () => {
      reserveStandardOutput()
      resolve('')
    })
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
