/** A config file with a small workload of a user: its client reports a word, and its check rejects the word `wrong`. */
import { fileURLToPath } from 'node:url'

const LIBRARY = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url))

/** @param word an expression in the user's code */
export const speakerConfig = (word: string, library = LIBRARY): string => `
import { defineConfig, defineWorkload } from ${JSON.stringify(library)}

export const speaker = defineWorkload({
  name: 'speaker', producers: 0, topics: [{ name: 'words', partitions: 1 }], checkers: [], narrowCheck: true,
  clients: {
    async speaker(context) {
      const producer = context.producer()
      await producer.send({ topic: 'words', value: ${word} })
      await producer.close()
      context.record('say', ${word}).ok(null)
    },
  },
  * check({ history }) {
    if (history.some(({ f, value }) => f === 'say' && value === 'wrong')) yield { anomaly: 'wrong-word', title: 'the speaker was wrong' }
  },
})

export default defineConfig({ workloads: [speaker] })
`

/** Flags for a campaign with one short trial. */
export const QUICK = ['--seeds', '1', '--seed', 'x', '--jobs', '1', '--faults', 'none']
