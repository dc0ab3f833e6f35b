/** The topics that stand in the calls and annotations of a program. They save a try; a try shows if they are right. */
import type { FoundCommand } from './found-command.ts'
import { type Property, resolved, settingsOf, variableOf } from './settings.ts'
import { codeIn, constantOf, partsOf } from './source-text.ts'

const LIST = String.raw`(\{[^}]*\}(?=\s*[,)])|\[[^\]]*\]|"[^"]*"|'[^']*'|[\w.]+)`
const SUBSCRIPTIONS = [
  String.raw`@KafkaListener\((?:[^()]*?,)?\s*topics\s*=\s*${LIST}`,
  String.raw`\.subscribe\(\s*(?:\{\s*topics?:\s*|topics\s*=\s*|[\w.]+\()?${LIST}`,
  String.raw`(?:KafkaConsumer|\.subscriber|[bB]uilder\.stream|ConsumeTopics|\.ConsumePartition)\(\s*${LIST}`,
  String.raw`ReaderConfig\{(?:[^{}]|\{[^{}]*\})*?\bTopic:\s*${LIST}`,
  String.raw`\.(?:SubscribeTopics\(|Consume\([^,\n]+,)\s*\[\]string${LIST}`,
]

export function subscribedTopics(
  found: FoundCommand,
  properties: readonly Property[],
  env: Readonly<Record<string, string>>,
): readonly string[] {
  const code = codeIn(found.project, found.files)
  const settings = settingsOf(found, properties)
  const named = SUBSCRIPTIONS.flatMap(pattern => [...code.matchAll(new RegExp(pattern, 'g'))])
    .flatMap(([, list]) => partsOf(list!.replace(/^[[{]|[\]}]$/g, '')))
    .map(word => {
      const variable = variableOf(/env\w*[.([]\D*?["']?([A-Z][A-Z\d_]+)/.exec(word)?.[1] ?? word.split('.').at(-1)!)
      return constantOf(word, code) ?? env[variable] ?? settings.find(({ name }) => name === variable)?.fallback ?? ''
    })
    .map(text => resolved(text.replace('\\$', '$'), properties))
  return [...new Set(named.filter(topic => /^[\w.-]+$/.test(topic)))]
}
