/** Tests the lines that `trial serve` gives `cmd.exe`, and paths with backslashes. No test runs on Windows itself. */
import { expect, it } from 'vitest'
import { isInPackages } from '../../../src/base/files/native-path.ts'
import { windowsCommandLine } from '../../../src/backend/served/windows-command.ts'

it.each([
  [['npm', 'test', '--', '.\\a.js'], 'npm test -- .\\a.js'],
  [['C:\\Program Files\\node.exe', '', 'a&b|c>d'], '"C:\\Program Files\\node.exe" "" "a&b|c>d"'],
  [['go', 'say "hi"', 'my folder\\', 'a\\"b'], 'go "say ""hi""" "my folder\\\\" "a\\\\""b"'],
  [['go', '%PATH%'], 'go "%%cd:~,%PATH%%cd:~,%"'],
])('%j keeps its words', (words, line) => {
  expect(windowsCommandLine(words)).toBe(line)
})

it('files of packages are recognised with either separator', () => {
  const paths = ['C:\\shop\\node_modules\\pg\\index.js', '/shop/node_modules/pg/index.js', 'C:\\my_node_modules\\a.js']
  expect(paths.map(isInPackages)).toEqual([true, true, false])
})
