/**
 * Tests that files named by a user are written completely or not at all, and that devices, pipes and links are never
 * replaced by a regular file.
 */
import { execFileSync, spawn } from 'node:child_process'
import {
  closeSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { jsonParts } from '../../src/stored/run-folders/json-parts.ts'
import { checkWritable, LineFile, writeWhole } from '../../src/base/files/write-file.ts'

const root = mkdtempSync(join(tmpdir(), 'trial-files-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

let folder = root
beforeEach(() => {
  folder = mkdtempSync(join(root, 'case-'))
})

const at = (name: string): string => join(folder, name)

describe('writeWhole', () => {
  it('follows links, and keeps them and the mode of the file behind them', () => {
    mkdirSync(at('deep'))
    writeFileSync(at('deep/file'), 'old and long', { mode: 0o640 })
    symlinkSync('deep/file', at('near'))
    symlinkSync(at('near'), at('far'))
    writeWhole(at('far'), 'new')
    expect([readFileSync(at('deep/file'), 'utf8'), statSync(at('deep/file')).mode & 0o777]).toEqual(['new', 0o640])
    expect([readlinkSync(at('near')), readlinkSync(at('far'))]).toEqual(['deep/file', at('near')])
    expect([readdirSync(folder).sort(), readdirSync(at('deep'))]).toEqual([['deep', 'far', 'near'], ['file']])
  })

  it('makes the file that a link names', () => {
    symlinkSync('not-yet', at('link'))
    writeWhole(at('link'), 'new')
    expect([readlinkSync(at('link')), readFileSync(at('not-yet'), 'utf8')]).toEqual(['not-yet', 'new'])
  })

  it('keeps the other names of a file', () => {
    writeFileSync(at('one'), 'old and long')
    linkSync(at('one'), at('two'))
    writeWhole(at('one'), 'new')
    expect([readFileSync(at('two'), 'utf8'), readdirSync(folder).sort()]).toEqual(['new', ['one', 'two']])
  })

  it('writes to a pipe with a name', async () => {
    execFileSync('mkfifo', [at('pipe')])
    symlinkSync('pipe', at('link'))
    const reader = spawn('cat', [at('pipe')], { stdio: ['ignore', 'pipe', 'inherit'] })
    let read = ''
    reader.stdout.on('data', text => {
      read += text
    })
    const ended = new Promise(resolve => reader.on('close', resolve))
    writeWhole(at('link'), ['one ', Buffer.from('two')])
    await ended
    expect([read, lstatSync(at('pipe')).isFIFO(), readdirSync(folder).sort()]).toEqual([
      'one two',
      true,
      ['link', 'pipe'],
    ])
  })

  it('writes to an open descriptor, after what is there', () => {
    const descriptor = openSync(at('log'), 'w')
    writeFileSync(descriptor, 'before ')
    writeWhole(`/dev/fd/${descriptor}`, 'now ')
    writeFileSync(descriptor, 'after')
    closeSync(descriptor)
    expect(readFileSync(at('log'), 'utf8')).toBe('before now after')
  })

  it('leaves the old content when the new one breaks off', () => {
    writeFileSync(at('file'), 'old')
    const parts = function* (): Generator<string> {
      yield 'x'.repeat(100_000)
      throw new Error('line 7 is nonsense')
    }
    expect(() => writeWhole(at('file'), parts())).toThrow('line 7 is nonsense')
    expect([readFileSync(at('file'), 'utf8'), readdirSync(folder)]).toEqual(['old', ['file']])
  })

  it('says what is wrong with a path, before and after', () => {
    symlinkSync('b', at('a'))
    symlinkSync('a', at('b'))
    mkdirSync(at('folder'))
    writeFileSync(at('file'), '')
    const wrong = { folder: /EISDIR/, a: /ELOOP/, 'none/file': /ENOENT/, 'file/file': /ENOTDIR/ }
    for (const [path, why] of Object.entries(wrong)) {
      for (const use of [checkWritable, (name: string) => writeWhole(name, '')])
        expect(() => use(at(path))).toThrow(why)
    }
  })
})

describe('LineFile', () => {
  it.each(['a new file', 'a file with a hard link'])('leaves %s to the later of two writers', kind => {
    if (kind !== 'a new file') writeFileSync(at('other'), '')
    if (kind !== 'a new file') linkSync(at('other'), at('file'))
    const first = new LineFile(at('file'))
    first.write('a long line of the first')
    const second = new LineFile(at('file'))
    second.write('one')
    expect(() => first.write('lost')).toThrow('another program has replaced or changed it')
    second.write('two')
    second.close()
    expect(() => first.close()).toThrow('another program')
    expect(readFileSync(at('file'), 'utf8')).toBe('one\ntwo\n')
  })

  it('empties the file behind a link and writes line by line', () => {
    writeFileSync(at('file'), 'old and long')
    symlinkSync('file', at('link'))
    const file = new LineFile(at('link'))
    file.write('one')
    expect(readFileSync(at('file'), 'utf8')).toBe('one\n')
    file.write('two')
    file.close()
    expect([readFileSync(at('file'), 'utf8'), readlinkSync(at('link'))]).toEqual(['one\ntwo\n', 'file'])
  })
})

describe('jsonParts', () => {
  it('is what JSON.stringify gives', () => {
    const value = fc.letrec(tie => ({
      value: fc.oneof(
        { maxDepth: 4 },
        fc.jsonValue(),
        fc.constant(undefined),
        fc.array(tie('value')),
        fc.dictionary(fc.string(), tie('value')),
      ),
    })).value
    fc.assert(
      fc.property(value, any => {
        expect([...jsonParts({ any })].join('')).toBe(JSON.stringify({ any }, null, 2))
      }),
    )
  })
})
