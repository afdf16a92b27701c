const KIND_SUFFIX = /[-_]?(service|svc|srv|secrets?|config(map)?|cm|pvc|claim|deploy(ment)?)$/
const SECONDARY = /-(slaves?|replicas?|secondary|standby|read(only)?|ro?|metrics|canary)(-|$)/

/** The name that a wrong one was probably meant to be: a typo away, or with a release's prefix. */
export function similarTo(wrong: string, names: readonly string[]): string | undefined {
  const others = names.filter((name) => name !== wrong)
  const wordsOf = (name: string): string => `-${name.toLowerCase().replaceAll('_', '-')}-`
  const isPart = (a: string, b: string): boolean => wordsOf(a).includes(wordsOf(b))
  const stemOf = (name: string): string => name.replace(KIND_SUFFIX, '')
  return (
    others.find((name) => isTypo(name, wrong)) ??
    others
      .toSorted((a, b) => a.length - b.length)
      .find((name) => isPart(name, wrong) || isPart(wrong, name)) ??
    others.find((name) => isTypo(stemOf(name), stemOf(wrong)))
  )
}

/**
 * Like {@link similarTo}, for Services. A read-only replica would accept the connection and then
 * refuse writes, so it is proposed only for a name that asks for one.
 */
export function similarService(wrong: string, names: readonly string[]): string | undefined {
  const candidates = names.filter((name) => hasSameRole(name, wrong) || isTypo(name, wrong))
  return (
    similarTo(wrong, candidates) ??
    candidates.find((name) => hasExtraWord(name, wrong) || hasExtraWord(wrong, name))
  )
}

/** Whether both names, or neither, stand for a secondary Service such as a read-only replica. */
function hasSameRole(first: string, second: string): boolean {
  return SECONDARY.test(first) === SECONDARY.test(second)
}

/** Helm charts differ in whether they put the chart's name after the release's. */
function hasExtraWord(longer: string, shorter: string): boolean {
  const words = longer.split('-')
  return words.some((_, at) => words.toSpliced(at, 1).join('-') === shorter)
}

/** Whether two names differ only in case, in separators, and in two letters next to each other. */
export function isTypo(first: string, second: string): boolean {
  const [a = '', b = ''] = [first, second].map((one) => one.toLowerCase().replaceAll(/[-_.]/g, ''))
  const shorter = Math.min(a.length, b.length)
  let head = 0
  let tail = 0
  while (head < shorter && a[head] === b[head]) head++
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++
  return Math.max(a.length, b.length) - head - tail <= (shorter > 4 ? 2 : shorter > 2 ? 1 : 0)
}

/** The last part of an image's name, without its tag or digest. */
export function shortImageName(image: string): string {
  return image.replaceAll(/^.*\/|[:@][^/]*$/g, '')
}
