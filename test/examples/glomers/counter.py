# Gossip Glomers 4. Replace the starter's `handle` function with this code.

total = 0  # The sum of the deltas that this node has received.


async def handle(message):
    global total
    body = message["body"]
    if body["type"] == "add":
        total += body["delta"]
        await rpc("seq-kv", {"type": "write", "key": node_id, "value": total})
        reply(message, {"type": "add_ok"})
    elif body["type"] == "read":
        # Write a new value first, so that the following reads are not stale.
        await rpc("seq-kv", {"type": "write", "key": f"reads-{node_id}", "value": last_msg_id})
        replies = [await rpc("seq-kv", {"type": "read", "key": node}) for node in node_ids]
        reply(message, {"type": "read_ok", "value": sum(r.get("value", 0) for r in replies)})
