/** Tests that compiled TypeScript gets the lines of its source, and stays the same program. */
import { expect, it } from 'vitest'
import { parse } from '../../../../../src/service/hosting/node/modules/module-syntax.ts'
import { withSourceLines } from '../../../../../src/service/hosting/node/modules/source-lines.ts'
import { Declarations } from '../../../../../src/service/hosting/node/modules/typescript/declarations.ts'
import { settingsOf } from '../../../../../src/service/hosting/node/modules/typescript/settings.ts'
import { withoutTypes } from '../../../../../src/service/hosting/node/modules/typescript/transform.ts'

const file = '/project/main.ts'
const settings = { ...settingsOf(file), hasLegacyDecorators: true, emitsMetadata: true, definesFields: false }

const treeOf = (code: string): string =>
  JSON.stringify(parse(file, code, { lang: 'js' }).program, (key, value: unknown) =>
    key === 'start' || key === 'end' ? undefined : value,
  )
const stops = (code: string): number[] => code.split('\n').flatMap((line, at) => (line.includes('stop(') ? at + 1 : []))

it.each(
  Object.entries({
    types: 'interface A {\n a: 1\n}\n\nstop()\ntype B = 1\nstop()',
    'enums and objects': 'enum A { X, Y, Z }\nstop({ a: 1, b: 2, c: 3 })\nstop()',
    comments: 'f({ a: 1, b: 2 }) // one\n// two\nstop()\n/** three\n */\nfunction f() { return ( // four\n1) }\nstop()',
    templates: 'f({ a: "é😀", b: 2 }, `a\n// b\n\n${{ c: 1, d: 2 }}\n`)\nstop()',
    'Windows line ends': 'type A = 1\r\n\r\nstop(`a\r\nb`)\r\nstop()',
    decorators: '@d\nclass A {\n @d\n m(@d a: string) {\n stop()\n }\n @d\n n() {\n stop()\n }\n}\nstop()',
    'a moved field': 'class A {\n constructor(private a: 1) {\n stop()\n }\n m() {\n stop()\n }\n late = 1\n}',
    'moved fields': 'class A {\n m() {\n stop()\n }\n a = 1\n b = 1\n c = 1\n d = 1\n e = 1\n}\nstop()',
    'fields before a method': 'class A {\n a = 1\n b = 1\n c = 1\n d = 1\n m() {\n stop()\n }\n constructor() {}\n}',
    'decorated fields': `class A {\n${'abcdef'.replace(/./g, ' @d $&: 1\n')} m() {\n stop()\n }\n}`,
    'bodies without braces': 'if (a)\n stop()\nelse\n stop()\nfor (;;)\n stop()\nf(() =>\n stop())',
    using: 'function f() {\n using a = g()\n stop()\n}\nstop()',
    'import by require': "import a = require('a')\n\nstop(a)",
  }),
)('keeps the lines of a file with %s', (_, source) => {
  const compiled = withoutTypes({ file, source, settings, isCommon: false }, new Declarations(() => undefined))
  const { code } = withSourceLines({ file, source }, compiled, 'module')
  expect(stops(code)).toEqual(stops(source))
  expect(treeOf(code)).toBe(treeOf(compiled.code))
})
