/**
 * Extracts the request bodies from an `.http` file, the format of JetBrains' HTTP Client and VS Code's REST Client.
 * `trial init` uses them as examples of a project's JSON.
 */

/** Recognises comments and the definitions of variables. */
const isNoRequest = (line: string): boolean => ['#', '//', '@'].some(mark => line.startsWith(mark))

/** A request has a request line, headers, an empty line, a body, and a script after `>`. `###` separates requests. */
export function requestBodiesIn(text: string): readonly string[] {
  const bodies: string[] = []
  let part: 'start' | 'headers' | 'body' | 'script' = 'start'
  for (const whole of text.split('\n')) {
    const line = whole.trim()
    if (line.startsWith('###')) part = 'start'
    else if (isNoRequest(line)) continue
    else if (part === 'start' && line !== '') part = 'headers'
    else if (part === 'headers' && line === '') {
      part = 'body'
      bodies.push('')
    } else if (part === 'body' && line.startsWith('> ')) part = 'script'
    else if (part === 'body') bodies[bodies.length - 1] += `${whole}\n`
  }
  return bodies.map(body => body.trim()).filter(body => body !== '')
}
