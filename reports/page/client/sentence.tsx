/** A sentence of the report, in which the words between backticks are code. */
import { codeSpans } from '../code-spans.ts'
import { splitAtNames } from '../unbroken.ts'

const unbroken = (text: string) =>
  splitAtNames(text).map((part, index) => (index % 2 === 0 ? part : <span class="nb">{part}</span>))

export const Sentence = ({ text }: { text: string }) => (
  <>{codeSpans(text).map((part, index) => (index % 2 === 0 ? unbroken(part) : <code>{part}</code>))}</>
)
