import { shellBytes } from '../../../base/index.ts'
import { bytesOf } from '../output/go-text.ts'

/** One word of a command that a user can paste, from an argument that may not be UTF-8. */
export function shellWord(word: string): string {
  return shellBytes(bytesOf(word))
}
