<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<ROWS>
    <item>
        <id>1</id>
        <text>a &lt; b</text>
    </item>
</ROWS>
