/** Gives the text of `JSON.stringify(value, null, 2)` in parts, because it may exceed the longest string of Node. */
export function* jsonParts(value: unknown, indent = ''): Generator<string> {
  const members = membersOf(value)
  if (members.length === 0) return yield JSON.stringify(value)
  const [open, close] = Array.isArray(value) ? ['[', ']'] : ['{', '}']
  let before = open
  for (const [name, member] of members) {
    yield `${before}\n${indent}  ${name}`
    yield* jsonParts(member, `${indent}  `)
    before = ','
  }
  yield `\n${indent}${close}`
}

/** Members of an array or object, each with the text before it. Empty for values that are written in one part. */
function membersOf(value: unknown): (readonly [name: string, member: unknown])[] {
  if (Array.isArray(value)) return value.map((member: unknown) => ['', member ?? null])
  if (typeof value !== 'object' || value === null || 'toJSON' in value) return []
  const members = Object.entries(value).filter(([, member]) => member !== undefined)
  return members.map(([name, member]) => [`${JSON.stringify(name)}: `, member])
}
