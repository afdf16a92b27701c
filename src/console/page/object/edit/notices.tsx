import type { VNode } from 'preact'
import { CallError, failureOf } from '../../connection/failure.ts'

/** Why a text or a write was refused, with a line for each field that the server names. */
export function Problem({ error }: { readonly error: unknown }): VNode {
  const causes = error instanceof CallError ? error.causes : []
  const hasFields = causes.length > 0 && causes.every(({ field }) => Boolean(field))
  return (
    <div class="banner bad notice" role="alert">
      {hasFields ? 'The server refuses these fields:' : failureOf(error).message}
      {hasFields && (
        <ul>
          {causes.map(({ field, message }) => (
            <li>
              <strong class="mono">{field}</strong>: {message}
            </li>
          ))}
        </ul>
      )}
    </div>
  )
}

/** The server's warnings about a write. */
export function Warnings({ texts }: { readonly texts: readonly string[] }): VNode {
  return (
    <>
      {texts.map((text) => (
        <p class="banner warn">Warning: {text}</p>
      ))}
    </>
  )
}
