/** The texts of properties and topic lists, for tests and checks. */

export const VOTERS = '1@a:9093,2@b:9093,3@c:9093'

/** One of three combined nodes. Further lines begin at line 4. */
export const combined = (id: number, ...lines: string[]): string =>
  ['process.roles=broker,controller', `node.id=${id}`, `controller.quorum.voters=${VOTERS}`, ...lines, ''].join('\n')

/** A broker with three separate controllers. Further lines begin at line 4. */
export const broker = (id: number, ...lines: string[]): string =>
  combined(id, ...lines)
    .replace(',controller', '')
    .replace(VOTERS, '101@c1:9093,102@c2:9093,103@c3:9093')

export function described(name: string, lists: readonly string[], configs = ''): string {
  const factor = lists[0]!.split(',').length
  return [
    `Topic: ${name}\tTopicId: AAAB\tPartitionCount: ${lists.length}\tReplicationFactor: ${factor}\tConfigs: ${configs}`,
    ...lists.map((ids, index) => `\tTopic: ${name}\tPartition: ${index}\tLeader: 1\tReplicas: ${ids}\tIsr: ${ids}`),
    '',
  ].join('\n')
}
