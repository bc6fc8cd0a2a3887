"""A counter that syncs every 5 ms, so that requests to the service are always in flight."""
import itertools, json, os, sys, threading, time

SERVICE = os.environ["SERVICE"]
lock = threading.Lock()
msg_ids = itertools.count(1)
pending_keys = {}
served = 0


def send(dest, **body):
    with lock:
        print(json.dumps({"src": node_id, "dest": dest, "body": body}), flush=True)


def sync():
    while True:
        for key in counts:
            msg_id = next(msg_ids)
            pending_keys[msg_id] = key
            if key == node_id:
                send(SERVICE, type="write", key=key, value=counts[key], msg_id=msg_id)
            else:
                send(SERVICE, type="read", key=key, msg_id=msg_id)
        time.sleep(0.005)


for line in sys.stdin:
    message = json.loads(line)
    body, fields = message["body"], {}
    if "in_reply_to" in body:
        key = pending_keys.pop(body["in_reply_to"])
        counts[key] = max(counts[key], body.get("value", 0))
        continue
    if body["type"] == "init":
        node_id, counts = body["node_id"], dict.fromkeys(body["node_ids"], 0)
        threading.Thread(target=sync, daemon=True).start()
    else:
        served += 1
        if served == 1:
            print("first request", file=sys.stderr, flush=True)
        if served == 3 and os.environ.get("ENDING") == "crash":
            raise RuntimeError("planned crash")
        if body["type"] == "add":
            counts[node_id] += body["delta"]
        else:
            fields = {"value": sum(counts.values())}
    send(message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], **fields)
os._exit(0)
