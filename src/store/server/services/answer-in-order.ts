import { Fifo } from '../../../base/index.ts'

/**
 * Works on up to `window` requests of a stream at once, and sends their replies in the order of the
 * requests. Rejects with the first failure, after the replies before it were sent.
 */
export function answerInOrder<Request, Reply>(
  requests: AsyncIterable<Request>,
  window: number,
  answer: (request: Request) => Promise<Reply>,
  send: (reply: Reply) => Promise<void> | undefined,
): Promise<void> {
  // A failure must end the stream even while no request arrives.
  const failed = Promise.withResolvers<void>()
  const serve = async (): Promise<void> => {
    const unsent = new Fifo<Promise<void>>()
    let sent = Promise.resolve()
    for await (const request of requests) {
      const reply = answer(request)
      // `sent` reports the failure when its turn has come.
      reply.catch(() => undefined)
      sent = sent.then(() => reply).then(send)
      unsent.push(sent)
      sent.then(() => void unsent.shift(), failed.reject)
      if (unsent.length >= window) await unsent.at(0)
    }
    await sent
  }
  return Promise.race([serve(), failed.promise])
}
