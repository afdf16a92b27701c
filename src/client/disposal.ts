/** Lets `await using` end a record. The method is hidden, so that the record stays plain data. */
export function withDisposal<Result extends object>(
  record: Result,
  dispose: () => Promise<void>,
): Result & AsyncDisposable {
  const disposable = Object.defineProperty(record, Symbol.asyncDispose, { value: dispose })
  return disposable as Result & AsyncDisposable
}
