// Both Node and browsers have it, and this folder has the types of neither.
declare const TextDecoder: new () => { decode(bytes: Uint8Array): string }

/** The texts in a response's `Warning` headers, which `fetch` joins with commas. */
export function warningsIn(header: string | null): readonly string[] {
  const quoted = [...(header ?? '').matchAll(/\b299 \S+ "((?:[^"\\]|\\.)*)"/g)]
  return quoted.map(([, text = '']) => {
    // A header's text has one character for each byte.
    const bytes = Uint8Array.from(text.replaceAll(/\\(.)/g, '$1'), (one) => one.charCodeAt(0))
    return new TextDecoder().decode(bytes)
  })
}
