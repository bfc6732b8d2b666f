{
  "id": "faulty-register-kill-power-cut",
  "system": {
    "name": "/srv/ordeal/./faulty"
  },
  "workload": {
    "name": "register",
    "clients": 2,
    "rate": 20.0,
    "reader_percent": 25,
    "impatient_percent": 25
  },
  "window": "8000ms",
  "evidence": {
    "operations": 5,
    "faults": 2
  },
  "await_restarts": true,
  "nodes": 1,
  "nemesis": {
    "budget": {
      "nodes_down": "all"
    },
    "start_after": "2000ms",
    "interval": "2000ms",
    "jitter": 0.10000000000000001,
    "faults": [
      {
        "target": "one",
        "duration": "1000ms",
        "fault": "kill"
      },
      {
        "target": "all",
        "duration": "1s",
        "fault": "power-cut",
        "policy": "tear",
        "flush_latency": "5ms"
      }
    ]
  },
  "provider": "local"
}