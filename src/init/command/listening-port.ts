/**
 * Lets `trial init` find the port on which a program serves HTTP, if no variable sets that port. The candidates come
 * from the program's source and output, and are tried in turn.
 */
import { OTHER_PROTOCOLS } from '../../service/hosting/routes.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { hasCrashed, hasNoServer, wordsOf } from '../progress.ts'
import { addressIn } from '../system/addresses.ts'
import type { FoundCommand } from './found-command.ts'
import { wordsIn } from '../../base/text/identifier-words.ts'
import { systemAt } from './setting-values.ts'

/** Few ports are tried, because each wrong port costs the whole time that a run waits for a server. */
const MAX_PORTS = 2
const MIN_PORT = 1024
const MAX_PORT = 65_535

/** Returns the port of `:8080` or `0.0.0.0:8080`. Only a server uses such an address. */
function wildcardPortIn(text: string): number | undefined {
  const address = addressIn(text.startsWith(':') ? `0.0.0.0${text}` : text)
  return address?.host === '0.0.0.0' || address?.host === '[::]' ? address.port : undefined
}

/** Returns the ports in the source and in the output of the process. A port that is in both comes first. */
function portsOf({ project, files }: FoundCommand, output: string): readonly number[] {
  const code = new ProgramCode(project, files)
  // Ports are passed to Node's `listen` or Java's sockets, or are held by names that end with `port`.
  const given = [
    ...code.callsOf('listen', 'InetSocketAddress').flatMap(({ items }) => items),
    ...code.valuesNamed(/port$/i),
  ]
  const ofSource = [...code.strings.map(wildcardPortIn), ...given.map(one => Number(code.constantOf(one)))]
  const words = wordsIn(output)
  const printed = [
    ...output.split(/\s/).map(wildcardPortIn),
    ...words.map((word, at) => (words[at - 1] === 'port' ? Number(word) : undefined)),
  ]
  const all = [...ofSource.filter(port => words.includes(String(port))), ...printed, ...ofSource]
  return [...new Set(all)]
    .flatMap(port => (port !== undefined && Number.isInteger(port) && port >= MIN_PORT && port <= MAX_PORT ? port : []))
    .filter(port => systemAt(`:${port}`) === undefined && !OTHER_PROTOCOLS.has(port))
}

/**
 * Use this learner only with network isolation, or a request to a guessed port could reach another server of the user.
 * @param main returns the program that gets the requests of a draft
 */
export function fixedPortLearner(main: (draft: Draft) => FoundCommand): Learner {
  const tried = new Set<number>()
  return {
    propose(draft: Draft, observed: Observed): Proposal | undefined {
      if (!hasNoServer(draft, observed) || hasCrashed(observed) || tried.size >= MAX_PORTS) return undefined
      const port = portsOf(main(draft), wordsOf(observed)).find(one => !tried.has(one) && !(one in draft.ports))
      if (port === undefined) return undefined
      tried.add(port)
      return {
        draft: { ...draft, requestPort: port },
        because: `with requests to port ${port}`,
        isKept: now => now.refusal === undefined && !hasNoServer(draft, now),
      }
    },
  }
}
