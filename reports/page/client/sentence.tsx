/** A sentence of the report, in which the words between backticks are code. */
import { codeSpans } from '../code-spans.ts'

export const Sentence = ({ text }: { text: string }) => (
  <>{codeSpans(text).map((part, index) => (index % 2 === 0 ? part : <code>{part}</code>))}</>
)
