import { RE2JS } from 're2js'
import { compiledOnce } from './compiled.ts'

/** A regular expression that takes time in proportion to the text, whoever wrote either. */
export interface LinearPattern {
  test(text: string): boolean
  /** The parts of the text that match, `most` at the most. */
  findAll(text: string, most: number): readonly string[]
}

/** Compiles a pattern as Go reads them. Throws where it is none, or needs more than one pass. */
export const linearPattern = compiledOnce((source): LinearPattern => {
  const pattern = RE2JS.compile(source)
  return {
    test: (text) => pattern.matcher(text).find(),
    findAll: (text, most) => {
      const found: string[] = []
      const matcher = pattern.matcher(text)
      for (let end = -1; found.length < most && matcher.find(); end = matcher.end()) {
        // Nothing right behind a match is no match of its own.
        if (matcher.end() > matcher.start() || matcher.start() !== end) {
          found.push(matcher.group() ?? '')
        }
      }
      return found
    },
  }
})
