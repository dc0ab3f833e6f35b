/**
 * Adds valid records whose free texts are awkward, each before an ordinary record that must still be processed. A
 * service may reject such a record in any way, so the record itself needs no side effect.
 */
import { isSingleSend } from '../../../config/input.ts'
import { AddedRecords, allAt } from '../added-records.ts'
import type { Condition } from '../condition.ts'

const TEXTS = [
  '',
  // Quotes end a literal of SQL, HTTP allows no line break in a header, and MySQL's `utf8mb3` has no emoji.
  'O\'Neil "said" 100% \\ done\r\n\u{1F600}',
  // MySQL's `TEXT` has 65,535 bytes.
  ''.padEnd(70_000, 'lorem ipsum '),
  // PostgreSQL stores no NUL.
  'before\0after',
  // A text that was cut within an emoji has no form in UTF-8, so `jsonb` and `encodeURIComponent` refuse it.
  'cut off \uD83D',
]

export const awkwardTexts: Condition = {
  name: 'awkwardTexts',
  kind: 'policy',
  runtimes: ['entry'],
  describe: () => 'a free text is empty, very long or has unusual characters',
  whyNot: ({ input }) =>
    input.samples().some(([first]) => first !== undefined && isSingleSend(first) && input.withText(first, ''))
      ? undefined
      : 'it gets no record with a text of several words',
  apply(plan, _, service) {
    const records = new AddedRecords(plan, service)
    const { given } = records
    const added = [...new Map(given.map(send => [send.topic, send])).values()].flatMap(model => {
      const ordinary = () => records.inPartition(model, 0)
      return TEXTS.flatMap(text => {
        const send = service.input.withText(ordinary(), text)
        return send === undefined ? [] : [send, ordinary()]
      })
    })
    // The added records have the highest ids, so they are sent last.
    return added.length === 0 ? plan : records.planWith(allAt(added, given.at(-1)!.at))
  },
}
