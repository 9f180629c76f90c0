topic: t
restore: true
records:
- value: {a: .5, b: [+5, 0x1F], "é\ud83d\ude00": x, c:1}
- value: #f00
- key:a
