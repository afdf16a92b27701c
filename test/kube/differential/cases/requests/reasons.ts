// Reasons for known differences that several files share.

export const NOT_A_SERVER_ERROR =
  'kube-apiserver answers this mistake of a client with 500. Keelson refuses it with a 4xx code.'
export const OWN_WORDING =
  'The code and the reason are the same. The message is worded differently.'
