{
  "id": "seats-reservations-control",
  "system": {
    "name": "/srv/ordeal/./seats"
  },
  "workload": {
    "name": "reservations",
    "rate": 20.0,
    "clients": 2
  },
  "window": "2000ms",
  "evidence": {
    "operations": 2,
    "faults": 0
  },
  "nodes": 1,
  "provider": "local"
}