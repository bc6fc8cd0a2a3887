/** An event as `fcb17e24` stored it. A client sent its error, whose class has the getters `digits` and `status`. */
export const SENT_ERROR =
  '[{"type":1,"error":2},"fail",["Error",3],{"name":4,"message":5,"maelstate.getters":6,"card":9,"maelstate.error":10},"Error","",{"digits":7,"status":8},"ade-up-number",402,"made-up-number",{"lineage":11,"sourceLength":12,"isClaimed":13,"kinds":14},"ExpiredCardError\\u003CError",125,true,{"name":15,"message":15,"maelstate.getters":16},"inherited","nonEnumerable"]';
