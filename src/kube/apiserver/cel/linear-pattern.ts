import { RE2JS } from 're2js'
import { compiledOnce } from './compiled.ts'

/** A regular expression that matches in linear time, and so is safe on untrusted input. */
export interface LinearPattern {
  test(text: string): boolean
  /** Returns up to `most` matches. */
  findAll(text: string, most: number): readonly string[]
}

/** Compiles a pattern in Go's RE2 syntax. Throws if it is invalid or needs backtracking. */
export const linearPattern = compiledOnce((source): LinearPattern => {
  const pattern = RE2JS.compile(source)
  return {
    test: (text) => pattern.matcher(text).find(),
    findAll: (text, most) => {
      const found: string[] = []
      const matcher = pattern.matcher(text)
      for (let end = -1; found.length < most && matcher.find(); end = matcher.end()) {
        // As in Go, an empty match directly after another match is skipped.
        if (matcher.end() > matcher.start() || matcher.start() !== end) {
          found.push(matcher.group() ?? '')
        }
      }
      return found
    },
  }
})
