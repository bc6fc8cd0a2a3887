import type { Body } from 'maelstate';
import { defineWorkload, oneRequest, replyOf, Type } from 'maelstate/workload';

/** Creates a workload that sends one request repeatedly, and checks only the type of the reply. */
export function repeatRequest(body: Body) {
  const { type } = body;
  return defineWorkload({
    name: type,
    replies: { [type]: Type.Object(replyOf(`${type}_ok`, {}).properties) },
    operations: { [type]: { asked: Type.Null() } },
    createSession: () =>
      oneRequest(
        () => body,
        () => null,
      ),
    createSource: () => ({ next: () => ({ f: type, value: null }) }),
    createChecker: () => ({ conclude: () => ({ findings: [] }) }),
  });
}
