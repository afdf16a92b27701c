import type { JsonObject } from '../../../proto/index.ts'
import { reviewAccess, reviewRules, type AccessReviewRequester } from '../authz/access-reviews.ts'
import type { BearerTokenVerifier } from '../authn/bearer.ts'
import { ISSUER } from '../authn/service-account-token-issuer.ts'
import { userInfo } from '../authn/user.ts'
import { partOf, textIn, textsOf } from '../../api/json.ts'

/** The requesting user, and the services that a review consults. */
export interface AuthReviewContext extends AccessReviewRequester {
  readonly readBearer: BearerTokenVerifier
}

/** Fills in the status of a review object, which is never stored. */
type AuthReviewHandler = (
  asked: JsonObject,
  requester: AuthReviewContext,
) => JsonObject | Promise<JsonObject>

const INVALID = 'invalid bearer token'

/** By kind. */
export const reviews: Readonly<Record<string, AuthReviewHandler>> = {
  SelfSubjectReview: (asked, { user }) => ({ ...asked, status: { userInfo: userInfo(user) } }),
  SelfSubjectAccessReview: reviewAccess,
  SelfSubjectRulesReview: reviewRules,
  SubjectAccessReview: reviewAccess,
  LocalSubjectAccessReview: reviewAccess,
  TokenReview: async (asked, { readBearer }) => {
    const spec = partOf(asked, 'spec')
    const audiences = textsOf(spec['audiences'])
    const known = await readBearer(
      textIn(spec, 'token'),
      audiences.length === 0 ? [ISSUER] : audiences,
    )
    const status =
      known.user === undefined
        ? { user: {}, error: known.problem === '' ? INVALID : `[${INVALID}, ${known.problem}]` }
        : { authenticated: true, user: userInfo(known.user), audiences: known.audiences }
    return { ...asked, status }
  },
}
