import { pathText } from '../../api/canonical.ts'

interface Level {
  /** Undefined in a list. */
  readonly names: Set<string> | undefined
  /** The field or item that is being read. */
  step: string | number
}

const STRING = /"(?:[^"\\]|\\.)*"/y

/** The paths of duplicate fields in valid JSON. `JSON.parse` silently keeps the last of them. */
export function duplicateKeys(text: string): readonly string[] {
  const found: string[] = []
  const levels: Level[] = []
  for (let at = 0; at < text.length; at++) {
    const level = levels.at(-1)
    switch (text.charCodeAt(at)) {
      case 0x7b:
        levels.push({ names: new Set(), step: '' })
        break
      case 0x5b:
        levels.push({ names: undefined, step: 0 })
        break
      case 0x7d:
      case 0x5d:
        levels.pop()
        break
      case 0x2c:
        if (typeof level?.step === 'number') level.step++
        break
      case 0x22: {
        STRING.lastIndex = at
        const string = STRING.exec(text)?.[0] ?? ''
        at += string.length - 1
        if (level?.names === undefined || !isName(text, at + 1)) break
        level.step = JSON.parse(string) as string
        if (level.names.has(level.step)) found.push(pathText(levels.map(({ step }) => step)))
        level.names.add(level.step)
        break
      }
      default:
    }
  }
  return found
}

/** A string is a field name if a colon follows it. */
function isName(text: string, from: number): boolean {
  let at = from
  while (/\s/.test(text.charAt(at))) at++
  return text.charAt(at) === ':'
}
